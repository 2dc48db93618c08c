"""What a check reports."""

from dataclasses import dataclass
from enum import Enum

from clients.history import Operation


class Kind(Enum):
    LOST_WRITE = "lost write"
    DUPLICATE_WRITE = "write applied twice"
    DELETED_KEY_BACK = "deleted key back"
    STALE_READ = "stale read"
    UNWRITTEN_VALUE = "value never written"
    TWO_HOLDERS = "lock with two holders"
    LOST_LOCK = "lost lock"
    REVISION_DECREASED = "revision decreased"
    TWO_VERSIONS = "two versions serving"
    WRONG_VERSION = "wrong version"
    FAILED_REQUEST = "failed request"
    NEW_CONNECTION_ERROR = "error on a new connection"
    POOLER_ERROR = "error behind the pooler"
    EXTRA_RECONNECT = "too many reconnects"
    INCOMPLETE = "incomplete history"


@dataclass(frozen=True)
class Violation:
    kind: Kind
    detail: str


def describe(operation: Operation) -> str:
    result = operation.error or operation.server or operation.value
    subject = str(operation.value) if operation.action == "order" else operation.key
    words = [operation.client, operation.action, subject, f"at {operation.start:.3f}", f"({result})" if result else ""]
    return " ".join(word for word in words if word)
