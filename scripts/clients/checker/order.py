"""Checks that revisions and serving versions do not go back in time."""

from collections import deque
from collections.abc import Iterator

from clients.checker.violation import Kind, Violation, describe
from clients.history import History, Operation


def check_revisions(history: History) -> Iterator[Violation]:
    """A response's revision is at least that of every earlier response. A put or append must increase it."""
    revisions = [(operation, operation.revision) for operation in history.operations if operation.revision is not None]
    pending = deque(sorted(revisions, key=lambda pair: pair[0].end))
    highest: dict[str, int] = {}
    for operation, revision in revisions:
        while pending[0][0].end < operation.start:
            earlier, seen = pending.popleft()
            highest[earlier.store] = max(seen, highest.get(earlier.store, 0))
        least = highest.get(operation.store, 0) + (1 if operation.action in ("put", "append") else 0)
        if revision < least:
            yield Violation(Kind.REVISION_DECREASED, f"{describe(operation)} has revision {revision}, expected {least} or more")


def check_versions(history: History, clustered: bool) -> Iterator[Violation]:
    """The serving version changes at most once per switch: in each store, or across all of them if they are clustered."""
    groups: dict[str, list[Operation]] = {}
    for operation in history.operations:
        if operation.action == "identify" and operation.acknowledged:
            groups.setdefault("" if clustered else operation.store, []).append(operation)
    for probes in groups.values():
        for stage, end in history.periods():
            within = [probe for probe in probes if stage.start <= probe.start and probe.end < end]
            # The probes around a switch tell which versions it began and ended with.
            if stage.switches:
                within += [probe for probe in probes if probe.end < stage.start][-1:]
                within += [probe for probe in probes if probe.start >= end][:1]
            for first in sorted({probe.server or "" for probe in within}):
                chain = _alternations(within, first)
                if len(chain) > stage.switches + 1:
                    evidence = ", then ".join(describe(probe) for probe in chain[:stage.switches + 2])
                    yield Violation(Kind.TWO_VERSIONS, f"in '{stage.stage}': {evidence}")
                    break


def check_expected_version(history: History) -> Iterator[Violation]:
    """A stage's version serves every request within it. Only a stream stays with the version that accepted it."""
    for stage, end in history.periods():
        for one in history.operations:
            if stage.version and stage.start <= one.start and one.end < end and one.mode not in ("stream", "audit"):
                if one.acknowledged and one.server != stage.version:
                    yield Violation(Kind.WRONG_VERSION, f"in '{stage.stage}': {describe(one)}")


def _alternations(probes: list[Operation], first: str) -> list[Operation]:
    """Returns the longest chain of non-overlapping probes that starts at one server and changes server at every step."""
    chain: list[Operation] = []
    for probe in sorted(probes, key=lambda one: one.end):
        if not chain:
            if probe.server == first:
                chain.append(probe)
        elif probe.server != chain[-1].server and probe.start > chain[-1].end:
            chain.append(probe)
    return chain
