"""Checks a history and prints a JSON report. Exits with 1 if there are violations, and with 2 if the file is unreadable."""

import argparse
import json
import sys
from pathlib import Path

from clients.checker.report import check, summarize
from clients.history import load


def main() -> int:
    parser = argparse.ArgumentParser(prog="clients.checker", description=__doc__)
    parser.add_argument("history", type=Path)
    parser.add_argument("--clustered", action="store_true", help="all stores must switch together")
    arguments = parser.parse_args()
    try:
        history = load(arguments.history)
    except (OSError, ValueError) as error:
        parser.error(str(error))
    violations = check(history, arguments.clustered)
    print(json.dumps(summarize(history, violations), indent=2))
    return 1 if violations else 0


if __name__ == "__main__":
    sys.exit(main())
