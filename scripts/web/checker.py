"""Compares a history with the stored items, and prints a JSON report.

usage: python.sh web.checker HISTORY STORED
"""

import json
import sys
from collections import Counter
from pathlib import Path

from web.history import Order


def expected_disconnects(orders: list[Order]) -> set[Order]:
    """Returns the first error of each stream in a stage that stops its version."""
    first: dict[tuple[str, str], Order] = {}
    for order in orders:
        if order.error and order.is_stream and order.finished_in.tolerate == "disconnect":
            first.setdefault((order.client, order.finished_in.name), order)
    return set(first.values())


def has_wrong_version(order: Order) -> bool:
    if order.error or order.is_stream or order.started_in != order.finished_in:
        return False
    return order.started_in.version not in (None, order.version)


def describe(order: Order) -> str:
    return f"{order.item} from {order.client} in stage '{order.finished_in.name}': {order.error or order.version}"


def find_violations(orders: list[Order], stored: list[str]) -> dict[str, list[str]]:
    """Returns the violations by kind. An order that failed may be stored once or not at all."""
    rows = Counter(stored)
    disconnects = expected_disconnects(orders)
    failures = [order for order in orders if order.error and order not in disconnects]
    found = {
        "failed request": [describe(order) for order in failures if order.finished_in.tolerate != "errors"],
        "lost write": [describe(order) for order in orders if not order.error and rows[order.item] == 0],
        "duplicate row": [describe(order) for order in orders if rows[order.item] > 1],
        "unknown row": sorted(rows.keys() - {order.item for order in orders}),
        "wrong version": [describe(order) for order in orders if has_wrong_version(order)],
    }
    return {kind: examples for kind, examples in found.items() if examples}


def summarize_stage(name: str, history: list[Order]) -> dict[str, object]:
    orders = [order for order in history if order.finished_in.name == name]
    disconnects = len(expected_disconnects(orders))
    return {
        "Stage": name,
        "Orders": len(orders),
        "Failed": sum(1 for order in orders if order.error) - disconnects,
        "Disconnects": disconnects,
        "SlowestMs": max(order.milliseconds for order in orders),
        "Versions": sorted({order.version for order in orders if order.version and order.started_in.name == name}),
    }


def main(history_path: str, stored_path: str) -> None:
    orders = [Order.from_json(line) for line in Path(history_path).read_text().splitlines()]
    violations = find_violations(orders, Path(stored_path).read_text().splitlines())
    report = {
        "Acknowledged": sum(1 for order in orders if not order.error),
        "Stages": [summarize_stage(name, orders) for name in dict.fromkeys(order.finished_in.name for order in orders)],
        "Violations": [{"Kind": kind, "Total": len(found), "Examples": found[:5]} for kind, found in violations.items()],
    }
    print(json.dumps(report))


if __name__ == "__main__":
    main(*sys.argv[1:])
