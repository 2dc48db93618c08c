"""The requests that clients send."""

import itertools
import random
from collections.abc import Iterator

from clients.history import Action, Operation
from clients.workload.session import Session

ORDERS = "orders"


def place_orders(session: Session, actions: tuple[Action, ...], numbers: Iterator[int]) -> Iterator[Operation]:
    """Sends one request per iteration. All clients of a store share the numbers."""
    for number in numbers:
        for action in actions:
            yield session.request(action, ORDERS, number)


class Mix:
    """The keys of one store, shared by all its clients so that each reads what the others wrote."""

    def __init__(self, prefix: str) -> None:
        self._prefix = prefix
        self._list = f"{prefix}-list"
        self._lock = f"{prefix}-lock"
        self._keys = [f"{prefix}-0"]
        self._last_written = self._keys[0]
        self._values = itertools.count(1)

    def requests(self, session: Session, choices: random.Random) -> Iterator[Operation]:
        """Sends one request per iteration, without end. The lock is held most of the time, so that it spans switches."""
        while True:
            yield session.request("lock", self._lock)
            yield from self._data_requests(session, choices)
            # Also after a failed attempt: a lock request that timed out may have taken effect since.
            yield session.request("unlock", self._lock)

    def audit(self, session: Session) -> None:
        """Reads everything back, up to the first error."""
        if all(session.request("get", key).acknowledged for key in self._keys):
            session.request("items", self._list)

    def _data_requests(self, session: Session, choices: random.Random) -> Iterator[Operation]:
        # New keys keep later writes from hiding a loss. Old keys test updates and deletions of data that was already copied.
        created = f"{self._prefix}-{next(self._values)}"
        self._keys.append(created)
        yield self._written(session.request("put", created, next(self._values)))
        yield session.request("append", self._list, next(self._values))
        yield session.request("identify")
        yield self._written(session.request("put", choices.choice(self._keys), next(self._values)))
        yield session.request("get", choices.choice(self._keys))
        yield session.request("append", self._list, next(self._values))
        yield self._written(session.request("delete", choices.choice(self._keys)))
        yield session.request("identify")
        yield session.request("get", self._last_written)

    def _written(self, operation: Operation) -> Operation:
        self._last_written = operation.key
        return operation
