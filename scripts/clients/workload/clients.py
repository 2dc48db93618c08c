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
    def __init__(self, recorder: Recorder, interval: float, idle: float, timeout: float, first_order: int) -> None:
        self.sessions: list[Session] = []
        self._recorder, self._interval, self._timeout, self._first_order = recorder, interval, timeout, first_order
        self._idle = idle
        self._mixes: dict[str, Mix] = {}
        self._numbers: dict[str, Iterator[int]] = {}
        self._requests: list[Iterator[Operation]] = []
        self._running: list[Future[None]] = []
        self._changed = threading.Condition()
        self._changes = 0
        self._is_stopping = False
        self._awaited = 0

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
        """Starts the clients, or lets them continue after stop(). Idle ones send their next request at once."""
        self._set_pace()
        if not self._running:
            threads = ThreadPoolExecutor(len(self._requests))
            self._running = [threads.submit(self._run, *client) for client in zip(self.sessions, self._requests)]

    def wait(self, count: int, timeout: float) -> list[str]:
        """Waits for `count` more successes of each client, and describes those that lack them."""
        self._set_pace(is_stopping=self._is_stopping, awaited=count)
        problems = self._recorder.wait([session.name for session in self.sessions], count, timeout)
        self._set_pace(is_stopping=self._is_stopping)
        return problems

    def stop(self, disconnect: bool) -> None:
        """Waits for the requests in flight."""
        self._set_pace(is_stopping=True)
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

    def _set_pace(self, is_stopping: bool = False, awaited: int = 0) -> None:
        with self._changed:
            self._is_stopping, self._awaited = is_stopping, awaited
            if self._idle or is_stopping:
                self._changes += 1
                self._changed.notify_all()

    def _run(self, session: Session, requests: Iterator[Operation]) -> None:
        # A new connection costs a server much more than a request.
        idle = max(self._interval, self._idle if session.mode == "fresh" else self._idle / 5)
        seen = self._changes
        for operation in requests:
            # Orders come at a fixed rate, because gates and comparisons wait for a number of them.
            spent = operation.end - operation.start if operation.key == ORDERS else 0
            with self._changed:
                is_awaited = operation.acknowledged and self._recorder.streak(session.name) < self._awaited
                pause = (self._interval if is_awaited else idle) * random.uniform(0.5, 1.5) - spent
                self._changed.wait_for(lambda: self._is_stopping or self._changes != seen, pause)
                if self._is_stopping:
                    return
                seen = self._changes
