"""Checks mutual exclusion."""

from collections.abc import Iterator

from clients.checker.violation import Kind, Violation, describe
from clients.history import History, Operation


def check_locks(history: History) -> Iterator[Violation]:
    """A client holds a lock from the response that grants it until it sends its next unlock request."""
    for operations in history.by_key("lock", "unlock"):
        holders: dict[str, Operation] = {}
        for operation in sorted(operations, key=lambda one: one.end if one.action == "lock" else one.start):
            if operation.action == "unlock":
                granted = holders.pop(operation.client, None)
                if granted and operation.held is False:
                    yield Violation(Kind.LOST_LOCK, f"{describe(granted)} was gone at {operation.end:.3f}")
            elif operation.held:
                for other in holders.values():
                    yield Violation(Kind.TWO_HOLDERS, f"{describe(other)} and {describe(operation)}")
                holders[operation.client] = operation
