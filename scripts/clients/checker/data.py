"""Checks reads against writes. Values are unique, so each value identifies its write."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from math import inf

from clients.checker.violation import Kind, Violation, describe
from clients.history import History, Operation


@dataclass(frozen=True)
class Write:
    """A put or delete that took effect between start and end. If end is infinite, it may never take effect."""

    value: int | None
    start: float
    end: float


def check_keys(history: History) -> Iterator[Violation]:
    """A read must return a write that had not certainly been overwritten when the read started."""
    for operations in history.by_key("put", "delete", "get"):
        reads = [operation for operation in operations if operation.action == "get" and operation.acknowledged]
        writes = [Write(None, -inf, -inf)] + [_bound(operation, reads) for operation in operations if operation.action != "get"]
        for read in reads:
            sources = [write for write in writes if write.value == read.value and write.start <= read.end]
            latest = max((write for write in writes if write.end < read.start), key=lambda write: write.start)
            if not sources:
                yield Violation(Kind.UNWRITTEN_VALUE, describe(read))
            elif all(source.end < latest.start for source in sources):
                yield Violation(_classify(read, latest), f"{describe(read)} missed the write at {latest.start:.3f}")


def check_lists(history: History) -> Iterator[Violation]:
    """A list has each acknowledged value exactly once, and each value with an unknown outcome at most once."""
    for operations in history.by_key("append", "order", "items"):
        appends = {operation.value: operation for operation in operations if operation.action != "items"}
        for read in operations:
            if read.items is None:
                continue
            counts: Counter[int | None] = Counter(read.items)
            for value in counts.keys() - appends.keys():
                yield Violation(Kind.UNWRITTEN_VALUE, f"{describe(read)} returned {value}")
            for value, append in appends.items():
                if counts[value] > 1:
                    yield Violation(Kind.DUPLICATE_WRITE, describe(append))
                elif counts[value] == 0 and append.acknowledged and append.end < read.start:
                    yield Violation(Kind.LOST_WRITE, describe(append))


def _bound(write: Operation, reads: list[Operation]) -> Write:
    """A write has taken effect once it is acknowledged, or once a client has read its value."""
    seen = [read.end for read in reads if write.action == "put" and read.value == write.value and read.end >= write.start]
    return Write(write.value, write.start, min([write.end if write.acknowledged else inf, *seen]))


def _classify(read: Operation, missed: Write) -> Kind:
    if read.mode != "audit":
        return Kind.STALE_READ
    return Kind.DELETED_KEY_BACK if missed.value is None else Kind.LOST_WRITE
