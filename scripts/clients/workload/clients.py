"""Runs each adapter's clients against each endpoint."""

import itertools
import random
import threading
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing
from dataclasses import replace

from clients.client import Client, Endpoint, OrderClient
from clients.history import Operation
from clients.workload.mix import ORDERS, Mix, place_orders
from clients.workload.recorder import Recorder
from clients.workload.session import Session


class Clients:
    def __init__(self, recorder: Recorder, interval: float, timeout: float, first_order: int) -> None:
        self.sessions: list[Session] = []
        self._recorder, self._interval, self._timeout, self._first_order = recorder, interval, timeout, first_order
        self._mixes: dict[str, Mix] = {}
        self._numbers: dict[str, Iterator[int]] = {}
        self._requests: list[Iterator[Operation]] = []
        self._running: list[Future[None]] = []
        self._stopping = threading.Event()

    def add(self, adapter: type[Client], endpoint: Endpoint) -> None:
        for mode in adapter.modes:
            mode = "pooler" if mode == "pooled" and endpoint.pooler else mode
            place = f"{endpoint.address}:{endpoint.port}" + (" on its host" if endpoint.namespace else "")
            name = f"{mode} {adapter.__name__} at {place}"
            session = Session(name, mode, endpoint, adapter, self._timeout, self._recorder)
            self.sessions.append(session)
            if issubclass(adapter, OrderClient):
                numbers = self._numbers.setdefault(endpoint.store, itertools.count(self._first_order))
                self._requests.append(place_orders(session, adapter.actions, numbers))
            else:
                # A store may hold the keys of earlier histories.
                mix = self._mixes.setdefault(endpoint.store, Mix(uuid.uuid4().hex[:8]))
                self._requests.append(mix.requests(session, random.Random(name)))

    def start(self) -> None:
        """Starts the clients, or lets them continue after stop()."""
        if not self._running:
            self._stopping.clear()
            threads = ThreadPoolExecutor(len(self._requests))
            self._running = [threads.submit(self._run, requests) for requests in self._requests]

    def stop(self, disconnect: bool) -> None:
        """Waits for the requests in flight."""
        self._stopping.set()
        while self._running:
            self._running.pop().result()
        if disconnect:
            for session in self.sessions:
                session.close()

    def audit(self, stored: list[tuple[str, list[int]]]) -> None:
        """Reads all keys back through every endpoint, and records the orders that the caller found in each store."""
        for fresh in self.sessions:
            if fresh.mode == "fresh" and fresh.endpoint.store in self._mixes:
                with closing(replace(fresh, name=f"audit of {fresh.name}", mode="audit")) as session:
                    self._mixes[session.endpoint.store].audit(session)
        for store, items in stored:
            now = time.monotonic()
            self._recorder.record(Operation("audit", "audit", store, "items", ORDERS, now, now, items=items))

    def _run(self, requests: Iterator[Operation]) -> None:
        for operation in requests:
            # Orders come at a fixed rate, because gates and comparisons wait for a number of them.
            spent = operation.end - operation.start if operation.key == ORDERS else 0
            if self._stopping.wait(self._interval * random.uniform(0.5, 1.5) - spent):
                return
