"""Checks that no two servers ever have a data folder, without asking the daemon.

Prints "armed", samples until standard input closes, and prints a JSON report. A server is its first process and all its forks.
Between two servers there must be a sample with none: that shows that they did not overlap between samples either.
"""

import argparse
import json
import os
import select
import sys
import time
from datetime import datetime, timezone
from pathlib import Path

from tests.Faults.handover.processes import Node, Process, is_in_guest

INTERVAL = 0.004


class Watcher:
    def __init__(self, node: Node) -> None:
        self.servers: list[str] = []
        self.violations: dict[frozenset[str], str] = {}
        self._node = node
        self._server_of: dict[int, str] = {}

    def sample(self) -> None:
        before = set(self._server_of.values())
        holders = sorted(self._node.holders(), key=lambda process: process.is_fork)
        known, self._server_of = self._server_of, {}
        for process in holders:
            if server := known.get(process.pid) or self._identify(process, known | self._server_of):
                self._server_of[process.pid] = server
        now = set(self._server_of.values())
        if len(now) > 1:
            self._report(now, "two servers have the data folder")
        elif before and now - before:
            self._report(before | now, "no sample shows the data folder free between two servers")

    def _identify(self, process: Process, known: dict[int, str]) -> str | None:
        place = "in a guest" if is_in_guest(process.pid) else "on the host"
        if not process.is_fork:
            self.servers.append(f"{process.name} {process.pid} {place}")
            return self.servers[-1]
        # An orphan belongs to the last server of its place.
        return known.get(process.parent) or next((one for one in reversed(self.servers) if one.endswith(place)), None)

    def _report(self, servers: set[str], what: str) -> None:
        text = f"At {datetime.now(timezone.utc):%H:%M:%S.%f} UTC, {what}: {' and '.join(sorted(servers))}."
        self.violations.setdefault(frozenset(servers), text)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("node", type=Path)
    parser.add_argument("data", type=Path)
    arguments = parser.parse_args()
    os.nice(-20)
    watcher = Watcher(Node(arguments.node, arguments.data))
    watcher.sample()
    print("armed", flush=True)
    samples, longest, last = 1, 0.0, time.monotonic()
    while not select.select([sys.stdin], [], [], INTERVAL)[0]:
        watcher.sample()
        now = time.monotonic()
        samples, longest, last = samples + 1, max(longest, now - last), now
    report = {"Servers": watcher.servers, "Violations": list(watcher.violations.values())}
    print(json.dumps(report | {"Samples": samples, "LongestGapMs": round(longest * 1000)}))


if __name__ == "__main__":
    main()
