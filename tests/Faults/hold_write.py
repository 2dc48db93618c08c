"""Holds a daemon just before it stores its vote (prepare) or the decision (commit). These phases run no hook.

The daemon writes versions.json.new and then exchanges it with versions.json. A lease (see fcntl(2)) on the spare file blocks its
next write. This prints "armed", creates the marker file once the daemon is blocked, and holds it until standard input closes.
"""

import argparse
import fcntl
import json
import os
import select
import signal
import sys
from pathlib import Path

# The stage that is on disk before each write.
STAGE_BEFORE = {"prepare": "Copying", "commit": "Prepared"}


def lease(path: Path) -> int:
    descriptor = os.open(path, os.O_RDONLY)
    fcntl.fcntl(descriptor, fcntl.F_SETLEASE, fcntl.F_RDLCK)
    return descriptor


def stored_stages(path: Path) -> list[str]:
    records = json.loads(path.read_bytes()).get("traffic", {}).values()
    return [record["pending"]["stage"] for record in records if "pending" in record]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("phase", choices=STAGE_BEFORE)
    parser.add_argument("state", type=Path)
    parser.add_argument("marker", type=Path)
    arguments = parser.parse_args()
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
    spare = lease(arguments.state.with_suffix(".json.new"))
    print("armed", flush=True)
    while not select.select([sys.stdin], [], [], 0)[0]:
        if signal.sigtimedwait([signal.SIGIO], 0.1) is None:
            continue
        if STAGE_BEFORE[arguments.phase] in stored_stages(arguments.state):
            arguments.marker.touch()
            sys.stdin.read()
            return
        # After this write, the current file is the spare.
        released, spare = spare, lease(arguments.state)
        os.close(released)


if __name__ == "__main__":
    main()
