"""Runs a pooled client and a per-request client for each endpoint."""

import random
import threading
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import replace

from cutover.history import Mode
from cutover.workload.client import Connect, Endpoint
from cutover.workload.mix import Mix
from cutover.workload.recorder import Recorder
from cutover.workload.session import Session


class Clients:
    def __init__(self, connect: Connect, endpoints: list[Endpoint], recorder: Recorder, interval: float, timeout: float) -> None:
        self._interval = interval
        self._stopping = threading.Event()
        # A store may hold the keys of earlier histories.
        self._mixes = {endpoint.store: Mix(uuid.uuid4().hex[:8]) for endpoint in endpoints}
        self._sessions: list[Session] = []
        for index, endpoint in enumerate(endpoints):
            modes: list[Mode] = ["fresh", "pooler" if endpoint.pooler else "pooled"]
            self._sessions += [Session(f"{mode}-{index}", mode, endpoint, connect, timeout, recorder) for mode in modes]
        threads = ThreadPoolExecutor(len(self._sessions))
        self._running = [threads.submit(self._run, session) for session in self._sessions]

    @property
    def names(self) -> list[str]:
        return [session.name for session in self._sessions]

    def stop(self) -> None:
        """Waits for the requests in flight."""
        self._stopping.set()
        for client in self._running:
            client.result()

    def audit(self) -> None:
        """Reads all keys back through every endpoint."""
        for index, fresh in enumerate(session for session in self._sessions if session.mode == "fresh"):
            with closing(replace(fresh, name=f"audit-{index}", mode="audit")) as session:
                self._mixes[session.endpoint.store].audit(session)

    def _run(self, session: Session) -> None:
        choices = random.Random(session.name)
        with closing(session):
            for _ in self._mixes[session.endpoint.store].requests(session, choices):
                if self._stopping.wait(self._interval * choices.uniform(0.5, 1.5)):
                    return
