"""What a driver's client.py implements."""

from abc import ABC, abstractmethod
from collections.abc import Callable
from dataclasses import dataclass, field


@dataclass(frozen=True)
class Endpoint:
    address: str
    port: int
    store: str
    pooler: bool = False
    options: dict[str, str] = field(default_factory=dict)


class Client(ABC):
    """One connection, used by one thread.

    A method raises on any failure, and the workload then closes the client. Turn off the library's retries and reconnects, so
    that the history shows them. Keys are short ASCII strings, and values fit 31 bits.
    """

    # The store-wide revision in the last response, if the program has one. It must never decrease.
    revision: int | None = None

    @abstractmethod
    def put(self, key: str, value: int) -> None:
        """Creates or overwrites a key."""

    @abstractmethod
    def get(self, key: str) -> int | None:
        """Reads a key; returns None if it is absent."""

    @abstractmethod
    def delete(self, key: str) -> None:
        """Deletes a key, which may be absent."""

    @abstractmethod
    def append(self, key: str, value: int) -> None:
        """Adds to a list. It must not be idempotent: use RPUSH, or INSERT with a serial primary key."""

    @abstractmethod
    def items(self, key: str) -> list[int]:
        """Returns a list's values in any order, including duplicates."""

    @abstractmethod
    def lock(self, key: str, owner: str) -> bool:
        """Takes a lock if it is free, without waiting. It must outlive the connection and last at least ten minutes."""

    @abstractmethod
    def unlock(self, key: str, owner: str) -> bool:
        """Releases a lock if this owner holds it, and returns whether it did."""

    @abstractmethod
    def identify(self) -> str:
        """Asks which release is serving. The text is the same on all nodes and after restarts.

        It must change at every switch, even if both releases run the same binary: add a configuration value to the version.
        """

    @abstractmethod
    def close(self) -> None:
        """Closes the connection, which may be broken."""


Connect = Callable[[Endpoint, float], Client]
