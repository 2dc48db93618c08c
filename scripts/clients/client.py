"""What an adapter implements: a StoreClient or an OrderClient."""

import os
from abc import ABC, abstractmethod
from dataclasses import dataclass, field

from clients.history import Action, Mode

# The host name of the web applications.
HOST = "shop.test"


@dataclass(frozen=True)
class Endpoint:
    address: str
    port: int
    store: str
    pooler: bool = False
    options: dict[str, str] = field(default_factory=dict)
    # The network namespace of the clients; by default this machine's.
    namespace: str | None = None
    # If the address is the path of a Unix socket: the folder in which this machine sees its host's files.
    root: str | None = None

    def socket(self) -> str | None:
        """The socket as this machine reaches it. Its link is absolute, and would lead out of the root."""
        return None if self.root is None else self.root + os.readlink(self.root + self.address)


class Client(ABC):
    """One user of one endpoint, in one thread.

    A method raises on any failure, and the workload then closes the client. Turn off the library's retries and reconnects, so
    that the history shows them. Keys are short ASCII strings, and values fit 31 bits.
    """

    # The workload runs one client in each mode.
    modes: tuple[Mode, ...] = ("fresh", "pooled")
    # Whether the client connects again after close(), and so keeps its cookies. Otherwise a new client replaces it.
    reopens = False

    # The release that sent the last response, also if that was an error.
    server: str | None = None
    # The store-wide revision in the last response, if the program has one. It must never decrease.
    revision: int | None = None
    # Text from the last response that the caller wants to find in the history.
    response: str | None = None

    def __init__(self, endpoint: Endpoint, timeout: float) -> None:
        self.endpoint = endpoint
        self.timeout = timeout

    @abstractmethod
    def close(self) -> None:
        """Closes the connection, which may be broken."""


class OrderClient(Client):
    """A user of an application that takes numbered orders. The caller of the workload reads back what was stored."""

    modes: tuple[Mode, ...] = ("keepalive",)
    # The requests of each order.
    actions: tuple[Action, ...] = ("order",)

    @abstractmethod
    def order(self, item: str) -> None:
        """Places an order. Raises on any unexpected response."""

    def reread(self, item: str) -> None:
        """Fetches the order that was just placed. Only clients that list this action implement it."""
        raise NotImplementedError


class StoreClient(Client):
    """A connection to a key-value store."""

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


def expect(actual: object, expected: object) -> None:
    if actual != expected:
        raise ValueError(f"expected {expected!r}, got {actual!r}")
