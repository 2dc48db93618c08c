"""Checks which errors clients saw."""

from collections import Counter
from collections.abc import Iterator

from cutover.checker.violation import Kind, Violation, describe
from cutover.history import History


def check_errors(history: History) -> Iterator[Violation]:
    """Without faults, the only error allowed is one broken pooled connection per client and switch."""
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
        for operation in (one for one in failed if stage.start <= one.end < end):
            detail = f"in '{stage.stage}': {describe(operation)}"
            if operation.mode == "pooled":
                reconnects[operation.client] += 1
                if reconnects[operation.client] > allowed:
                    yield Violation(Kind.EXTRA_RECONNECT, detail)
            else:
                yield Violation(Kind.POOLER_ERROR if operation.mode == "pooler" else Kind.NEW_CONNECTION_ERROR, detail)
