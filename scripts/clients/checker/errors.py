"""Checks which errors clients saw."""

from collections import Counter
from collections.abc import Iterator

from clients.checker.violation import Kind, Violation, describe
from clients.history import History

KINDS = {"fresh": Kind.NEW_CONNECTION_ERROR, "audit": Kind.NEW_CONNECTION_ERROR, "pooler": Kind.POOLER_ERROR}


def check_errors(history: History) -> Iterator[Violation]:
    """Without faults, a pooled connection may break once per switch, and a stream once per stop. Nothing else may fail."""
    failed = [operation for operation in history.operations if not operation.acknowledged]
    # The client's next request after an error opens a new connection.
    reconnects: Counter[str] = Counter()
    allowed = 0
    for stage, end in history.periods():
        # An idle client may notice the closed connection only in the stage after the switch.
        if stage.switches:
            reconnects.clear()
            allowed = stage.switches
        if stage.faults:
            continue
        disconnected: set[str] = set()
        for operation in (one for one in failed if stage.start <= one.end < end):
            detail = f"in '{stage.stage}': {describe(operation)}"
            if operation.mode == "pooled":
                reconnects[operation.client] += 1
                if reconnects[operation.client] > allowed:
                    yield Violation(Kind.EXTRA_RECONNECT, detail)
            elif operation.mode == "stream" and stage.stops and operation.client not in disconnected:
                disconnected.add(operation.client)
            else:
                yield Violation(KINDS.get(operation.mode, Kind.FAILED_REQUEST), detail)
