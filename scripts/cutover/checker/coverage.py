"""Rejects histories that are too thin for the other checks to mean anything."""

from collections.abc import Iterator

from cutover.checker.violation import Kind, Violation
from cutover.history import History

REQUIRED_ACTIONS = {"put", "get", "delete", "append", "lock", "unlock", "identify"}


def check_load(history: History) -> Iterator[Violation]:
    """Every client completes every kind of request between switches, and has a request under way during each switch."""
    load = [operation for operation in history.operations if operation.mode != "audit"]
    if not any(stage.switches for stage in history.stages):
        yield Violation(Kind.INCOMPLETE, "there is no switch")
    if not any(operation.action == "lock" and operation.held for operation in load):
        yield Violation(Kind.INCOMPLETE, "no lock was granted")
    for client in sorted({operation.client for operation in load}):
        own = [operation for operation in load if operation.client == client]
        for stage, end in history.periods():
            during = [operation for operation in own if operation.start < end and operation.end >= stage.start]
            missing = REQUIRED_ACTIONS - {operation.action for operation in during if operation.acknowledged}
            if not during:
                yield Violation(Kind.INCOMPLETE, f"{client} sent nothing in '{stage.stage}'")
            elif missing and not stage.switches and not stage.faults:
                yield Violation(Kind.INCOMPLETE, f"{client} completed no {', '.join(sorted(missing))} in '{stage.stage}'")


def check_audit(history: History) -> Iterator[Violation]:
    """Every key and list is read back at the end."""
    for operations in history.by_key("put", "delete", "get", "append", "items"):
        last = operations[-1]
        if last.mode != "audit" or not last.acknowledged:
            yield Violation(Kind.INCOMPLETE, f"{last.key} in {last.store} was not read back")
