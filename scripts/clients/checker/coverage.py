"""Rejects histories that are too thin for the other checks to mean anything."""

from collections.abc import Iterator

from clients.checker.violation import Kind, Violation
from clients.history import History, Operation

REQUIRED_ACTIONS = {"put", "get", "delete", "append", "lock", "unlock", "identify"}


def check_load(history: History) -> Iterator[Violation]:
    load = [operation for operation in history.operations if operation.mode != "audit"]
    only_orders = load and all(operation.action in ("order", "reread") for operation in load)
    return _check_orders(history, load) if only_orders else _check_store_load(history, load)


def _check_orders(history: History, load: list[Operation]) -> Iterator[Violation]:
    """Every client places an order in the first stage, and in each that names a version."""
    clients = {operation.client for operation in load}
    for stage, end in history.periods():
        if stage.version or stage is history.stages[0]:
            served = {one.client for one in load if one.acknowledged and stage.start <= one.start < end}
            for client in sorted(clients - served):
                yield Violation(Kind.INCOMPLETE, f"{client} completed no order in '{stage.stage}'")


def _check_store_load(history: History, load: list[Operation]) -> Iterator[Violation]:
    """Every client completes every kind of request between switches, and has a request under way during each switch."""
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
    for operations in history.by_key("put", "delete", "get", "append", "order", "items"):
        last = operations[-1]
        if last.mode != "audit" or not last.acknowledged:
            yield Violation(Kind.INCOMPLETE, f"{last.key} in {last.store} was not read back")
