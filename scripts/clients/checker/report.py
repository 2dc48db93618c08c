"""Runs all checks and summarizes a history."""

from clients.checker.coverage import check_audit, check_load
from clients.checker.data import check_keys, check_lists
from clients.checker.errors import check_errors
from clients.checker.locks import check_locks
from clients.checker.order import check_expected_version, check_revisions, check_versions
from clients.checker.violation import Violation
from clients.history import History, Stage


def check(history: History, clustered: bool) -> list[Violation]:
    checks = check_keys, check_lists, check_locks, check_revisions, check_expected_version, check_errors, check_load, check_audit
    found = [violation for one in checks for violation in one(history)] + list(check_versions(history, clustered))
    # Audits through several endpoints of a store find the same lost append.
    return list(dict.fromkeys(found))


def summarize(history: History, violations: list[Violation]) -> dict[str, object]:
    details: dict[str, list[str]] = {}
    for violation in violations:
        details.setdefault(violation.kind.value, []).append(violation.detail)
    return {
        "Stages": [_summarize_stage(history, stage, end) for stage, end in history.periods()],
        "Violations": [{"Kind": kind, "Total": len(found), "Examples": found[:3]} for kind, found in details.items()],
    }


def _summarize_stage(history: History, stage: Stage, end: float) -> dict[str, object]:
    started = [one for one in history.operations if one.mode != "audit" and stage.start <= one.start < end]
    acknowledged = [one for one in started if one.acknowledged]
    return {
        "Stage": stage.stage,
        "Requests": len(started),
        "Writes": sum(one.action in ("put", "delete", "append", "order") for one in acknowledged),
        "Errors": len(started) - len(acknowledged),
        "Disconnects": len({one.client for one in started if one.error and one.mode == "stream" and stage.stops}),
        "SlowestMs": round(1000 * max((one.end - one.start for one in started), default=0), 1),
        "Servers": list(dict.fromkeys(one.server for one in acknowledged if one.server and one.end < end)),
    }
