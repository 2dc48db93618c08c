"""Each test adds operations to a valid history, and names exactly the violations that they cause."""

import tempfile
import unittest
from dataclasses import replace
from pathlib import Path
from typing import Any

from clients.checker.report import check
from clients.checker.violation import Kind
from clients.history import Action, History, Operation, Stage, encode, load

SWITCH, AFTER, AUDIT = 100, 200, 300


def op(action: Action, start: float, value: int | None = None, **fields: Any) -> Operation:
    mode = "audit" if start >= AUDIT else "fresh"
    return replace(Operation("a", "fresh", "store", action, "key", start, start + 1, value), **{"mode": mode, **fields})


def background() -> list[Operation]:
    """The least load that passes: two clients send each request in each stage."""
    operations: list[Operation] = []
    starts = [(client, stage + offset) for stage in (0, SWITCH, AFTER) for client, offset in (("a", 50), ("b", 70))]
    for client, start in starts:
        requests = [
            op("put", start, start, key="other"),
            op("get", start + 2, start, key="other"),
            op("delete", start + 4, key="other"),
            op("append", start + 6, start, key="list"),
            op("lock", start + 8, key="lock", held=True),
            op("unlock", start + 10, key="lock", held=True),
            op("identify", start + 12, server="old" if start < SWITCH else "new"),
        ]
        operations += [replace(request, client=client) for request in requests]
    return operations + [op("get", AUDIT, key="other"), op("items", AUDIT, key="list", items=[start for _, start in starts])]


def history_of(operations: list[Operation], faults: bool = False) -> History:
    stages = [Stage("before", 0), Stage("switch", SWITCH, 1, faults), Stage("after", AFTER)]
    return History(stages, sorted(operations, key=lambda operation: operation.start))


class CheckerTest(unittest.TestCase):
    def expect(self, kind: Kind | None, *operations: Operation, faults: bool = False, clustered: bool = False) -> None:
        found = check(history_of(background() + list(operations), faults), clustered)
        self.assertEqual([kind] if kind else [], [violation.kind for violation in found], found)


class DataTests(CheckerTest):
    def test_valid_history_passes(self) -> None:
        self.expect(None)

    def test_missing_key_is_lost(self) -> None:
        self.expect(Kind.LOST_WRITE, op("put", 1, 1), op("get", AUDIT))

    def test_missing_update_is_lost(self) -> None:
        self.expect(Kind.LOST_WRITE, op("put", 1, 1), op("put", 3, 2), op("get", AUDIT, 1))

    def test_deleted_key_must_stay_deleted(self) -> None:
        self.expect(Kind.DELETED_KEY_BACK, op("put", 1, 1), op("delete", 3), op("get", AUDIT, 1))

    def test_overwritten_value_is_stale(self) -> None:
        self.expect(Kind.STALE_READ, op("put", 1, 1), op("put", 3, 2), op("get", 5, 1), op("get", AUDIT, 2))

    def test_value_cannot_be_read_before_its_write(self) -> None:
        self.expect(Kind.UNWRITTEN_VALUE, op("get", 1, 1), op("put", 3, 1), op("get", AUDIT, 1))

    def test_concurrent_writes_may_apply_in_either_order(self) -> None:
        for value in 1, 2:
            self.expect(None, op("put", 1, 1), op("put", 1.5, 2), op("get", AUDIT, value))

    def test_unknown_write_may_apply_late_or_never(self) -> None:
        for value in 1, 2:
            self.expect(None, op("put", 101, 1, error="reset"), op("put", 103, 2), op("get", AUDIT, value), faults=True)

    def test_unknown_write_must_stay_once_read(self) -> None:
        self.expect(Kind.LOST_WRITE, op("put", 101, 1, error="reset"), op("get", 103, 1), op("get", AUDIT), faults=True)

    def test_stores_are_independent(self) -> None:
        self.expect(None, op("put", 1, 1), op("get", AUDIT, 1), op("get", AUDIT, store="second"))

    def test_acknowledged_append_applies_exactly_once(self) -> None:
        self.expect(Kind.LOST_WRITE, op("append", 1, 1), op("items", AUDIT, items=[]))
        self.expect(Kind.DUPLICATE_WRITE, op("append", 1, 1), op("items", AUDIT, items=[1, 1]))
        self.expect(Kind.UNWRITTEN_VALUE, op("append", 1, 1), op("items", AUDIT, items=[1, 2]))

    def test_unknown_append_applies_at_most_once(self) -> None:
        for count, kind in enumerate([None, None, Kind.DUPLICATE_WRITE]):
            self.expect(kind, op("append", 101, 1, error="reset"), op("items", AUDIT, items=[1] * count), faults=True)


class LockTests(CheckerTest):
    def test_second_grant_is_a_violation(self) -> None:
        self.expect(Kind.TWO_HOLDERS, op("lock", 1, held=True), op("lock", 3, client="b", held=True))

    def test_grant_may_overlap_the_unlock(self) -> None:
        self.expect(None, op("lock", 1, held=True), op("lock", 3, client="b", held=True), op("unlock", 3.5, held=True))

    def test_holder_must_find_its_lock(self) -> None:
        self.expect(Kind.LOST_LOCK, op("lock", 1, held=True), op("unlock", 3, held=False))


class OrderTests(CheckerTest):
    def test_revision_must_not_decrease(self) -> None:
        self.expect(Kind.REVISION_DECREASED, op("get", 1, revision=9), op("get", AUDIT, revision=8))

    def test_write_must_not_reuse_a_revision(self) -> None:
        self.expect(Kind.REVISION_DECREASED, op("get", 1, revision=9), op("put", 3, 1, revision=9), op("get", AUDIT, 1))

    def test_concurrent_revisions_have_no_order(self) -> None:
        self.expect(None, op("get", 1, revision=9), op("get", 1.5, revision=8), op("get", AUDIT, revision=9))

    def test_old_version_must_not_return(self) -> None:
        self.expect(Kind.TWO_VERSIONS, op("identify", 101, server="new"), op("identify", 103, server="old"))
        self.expect(Kind.TWO_VERSIONS, op("identify", 290, server="old"))

    def test_target_of_an_aborted_switch_must_not_serve(self) -> None:
        aborted = [replace(one, server="old") if one.server and one.start > AFTER else one for one in background()]
        self.assertEqual([Kind.TWO_VERSIONS], [violation.kind for violation in check(history_of(aborted), False)])

    def test_held_request_may_reach_the_new_version(self) -> None:
        self.expect(None, op("identify", 101, end=110, server="new"), op("identify", 103, server="old"))

    def test_only_clustered_stores_switch_together(self) -> None:
        probes = op("identify", 101, server="new"), op("identify", 103, server="old", store="second")
        self.expect(None, *probes)
        self.expect(Kind.TWO_VERSIONS, *probes, clustered=True)


class ErrorTests(CheckerTest):
    def test_new_connection_must_succeed(self) -> None:
        self.expect(Kind.NEW_CONNECTION_ERROR, op("identify", 101, error="refused"))

    def test_pooler_must_hide_the_switch(self) -> None:
        self.expect(Kind.POOLER_ERROR, op("identify", 101, mode="pooler", error="reset"))

    def test_pooled_connection_breaks_once_per_switch(self) -> None:
        before, during, after = (op("identify", start, mode="pooled", error="reset") for start in (1, 101, 201))
        self.expect(None, during)
        self.expect(None, after)
        self.expect(Kind.EXTRA_RECONNECT, before)
        self.expect(Kind.EXTRA_RECONNECT, during, after)

    def test_faults_excuse_only_their_stage(self) -> None:
        self.expect(None, op("identify", 101, error="refused"), faults=True)
        self.expect(Kind.NEW_CONNECTION_ERROR, op("identify", 201, error="refused"), faults=True)


class CoverageTests(CheckerTest):
    def test_write_must_be_read_back(self) -> None:
        self.expect(Kind.INCOMPLETE, op("put", 1, 1))

    def test_thin_histories_fail(self) -> None:
        no_probes = [one for one in background() if one.action != "identify"]
        no_grants = [replace(one, held=False) for one in background()]
        idle_switch = history_of(background())
        idle_switch.stages[2] = Stage("after", SWITCH + 1)
        for history in History(), history_of([]), history_of(no_probes), history_of(no_grants), idle_switch:
            self.assertEqual({Kind.INCOMPLETE}, {violation.kind for violation in check(history, False)})


class OrderingClientTests(unittest.TestCase):
    """Histories of web clients. Each starts with order 1, which is stored."""

    STABLE, STOP, CRASH = 10, 110, 210

    def expect(self, kind: Kind | None, stored: list[int] | None, *orders: Operation) -> None:
        stages = [Stage("stable", 0, version="2.0"), Stage("stop", 100, stops=True), Stage("crash", 200, faults=True)]
        audit = [] if stored is None else [op("items", AUDIT, items=[1, *stored])]
        found = check(History(stages, [op("order", 1, 1, server="2.0"), *orders, *audit]), False)
        self.assertEqual([kind] if kind else [], [violation.kind for violation in found], found)

    def test_acknowledged_order_is_stored_exactly_once(self) -> None:
        order = op("order", self.STOP, 2)
        self.expect(None, [2], order)
        self.expect(Kind.LOST_WRITE, [], order)
        self.expect(Kind.DUPLICATE_WRITE, [2, 2], order)
        self.expect(Kind.UNWRITTEN_VALUE, [2, 3], order)

    def test_order_that_fails_in_a_crash_is_stored_at_most_once(self) -> None:
        for count, kind in enumerate([None, None, Kind.DUPLICATE_WRITE]):
            self.expect(kind, [2] * count, op("order", self.CRASH, 2, error="reset"))

    def test_only_a_stop_may_disconnect_a_stream_and_only_once(self) -> None:
        broken = op("order", self.STOP, 2, mode="stream", error="reset")
        self.expect(None, [], broken)
        self.expect(Kind.FAILED_REQUEST, [], broken, replace(broken, value=3))
        self.expect(Kind.FAILED_REQUEST, [], op("order", self.STABLE, 2, mode="stream", error="reset"))
        self.expect(Kind.FAILED_REQUEST, [], replace(broken, mode="keepalive"))
        self.expect(Kind.FAILED_REQUEST, [], replace(broken, mode="keepalive", action="reread"))

    def test_only_a_stream_may_stay_with_the_old_version(self) -> None:
        self.expect(None, [2], op("order", self.STABLE, 2, server="1.0", mode="stream"))
        self.expect(Kind.WRONG_VERSION, [2], op("order", self.STABLE, 2, server="1.0"))

    def test_every_client_orders_and_the_orders_are_read_back(self) -> None:
        self.expect(Kind.INCOMPLETE, [2], op("order", self.STOP, 2, client="late"))
        self.expect(Kind.INCOMPLETE, None)


class FormatTests(unittest.TestCase):
    def test_history_survives_a_round_trip_but_not_truncation(self) -> None:
        history = history_of(background())
        lines = [*map(encode, history.stages), *map(encode, history.operations)]
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder, "history.jsonl")
            path.write_text("\n".join(lines))
            self.assertEqual(history, load(path))
            path.write_text("\n".join(lines)[:-1])
            self.assertRaisesRegex(ValueError, f"line {len(lines)},", load, path)
