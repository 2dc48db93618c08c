"""Writes the history, and lets the controller wait for progress."""

import threading
import time
from collections import Counter
from datetime import datetime, timezone
from typing import Any, TextIO

from clients.history import Operation, Stage, encode


class Recorder:
    def __init__(self, output: TextIO) -> None:
        self._output = output
        self._changed = threading.Condition()
        self._since = 0.0
        self._streaks: Counter[str] = Counter()
        self._errors: dict[str, str] = {}

    def begin(self, name: str, **rules: Any) -> None:
        with self._changed:
            print(encode(Stage(name, time.monotonic(), utc=datetime.now(timezone.utc).isoformat(), **rules)), file=self._output)

    def record(self, operation: Operation) -> None:
        with self._changed:
            print(encode(operation), file=self._output)
            if operation.error is not None:
                self._streaks[operation.client] = 0
                self._errors[operation.client] = operation.error
            elif operation.start >= self._since:
                self._streaks[operation.client] += 1
                self._changed.notify()

    def streak(self, client: str) -> int:
        """Returns the client's successes in a row since the last wait began."""
        with self._changed:
            return self._streaks[client]

    def wait(self, clients: list[str], count: int, timeout: float) -> list[str]:
        """Waits until each client has had `count` new successes in a row. Describes the clients that have not."""

        def unserved() -> list[str]:
            return [client for client in clients if self._streaks[client] < count]

        with self._changed:
            self._since = time.monotonic()
            self._streaks.clear()
            self._errors.clear()
            self._changed.wait_for(lambda: not unserved(), timeout)
            return [f"{client}: {self._errors.get(client, 'no response')}" for client in unserved()]
