"""Runs an application's clients until standard input closes.

The first input line is the configuration, and each further line is a command. The response to each is a JSON list of problems.
"""

import importlib
import json
import random
import sys
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone
from typing import TextIO

from web.client import Client, Endpoint
from web.history import Order, Stage


class Workload:
    def __init__(self, clients: dict[str, Client], stage: Stage, history: TextIO) -> None:
        self.stage = stage
        self.stopping = threading.Event()
        self._clients = clients
        self._history = history
        self._recorded = threading.Condition()
        self._successes = dict.fromkeys(clients, 0)
        self._last_errors: dict[str, str] = {}

    def run(self, name: str, interval: float) -> None:
        while not self.stopping.wait(random.uniform(0, 2 * interval)):
            self._record(self._order(name))

    def wait(self, count: int, timeout: float) -> list[str]:
        """Waits until every client has placed this many more orders, and describes the clients that have not."""
        with self._recorded:
            self._successes = dict.fromkeys(self._clients, 0)
            self._recorded.wait_for(lambda: min(self._successes.values()) >= count, timeout)
            late = [name for name, successes in self._successes.items() if successes < count]
            return [f"{name}: {self._last_errors.get(name, 'no response')}" for name in late]

    def _order(self, name: str) -> Order:
        client, item = self._clients[name], uuid.uuid4().hex
        stage, started_at, start = self.stage, datetime.now(timezone.utc).isoformat(), time.monotonic()
        version = error = None
        try:
            version = client.order(item)
        except Exception as failure:  # Each library has its own exceptions, and the checker reports them all.
            error = repr(failure)
        milliseconds = round(1000 * (time.monotonic() - start))
        return Order(item, name, client.is_stream, stage, self.stage, started_at, milliseconds, version, error)

    def _record(self, order: Order) -> None:
        with self._recorded:
            print(order.to_json(), file=self._history, flush=True)
            if order.error:
                self._last_errors[order.client] = order.error
            else:
                self._successes[order.client] += 1
            self._recorded.notify_all()


def serve_commands(workload: Workload) -> None:
    print("[]", flush=True)
    for line in sys.stdin:
        match json.loads(line):
            case {"command": "stage", "stage": stage}:
                workload.stage = Stage(**stage)
                print("[]", flush=True)
            case {"command": "wait", "count": count, "timeout": timeout}:
                print(json.dumps(workload.wait(count, timeout)), flush=True)
            case _:
                raise ValueError(f"Unknown command: {line}")


def main() -> None:
    config = json.loads(sys.stdin.readline())
    kinds = importlib.import_module(f"web.{config['application']}.client").CLIENTS
    endpoints = [Endpoint(**fields) for fields in config["endpoints"]]
    clients = {f"{kind.__name__} at {endpoint}": kind(endpoint) for kind in kinds for endpoint in endpoints}
    with open(config["history"], "w", encoding="utf-8") as history, ThreadPoolExecutor(len(clients)) as threads:
        workload = Workload(clients, Stage(**config["stage"]), history)
        runs = [threads.submit(workload.run, name, config["interval"]) for name in clients]
        try:
            serve_commands(workload)
        finally:
            workload.stopping.set()
        for run in runs:
            run.result()


if __name__ == "__main__":
    main()
