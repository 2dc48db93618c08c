"""Writes to a store over a new connection every few milliseconds, and measures how long it goes without a response.

The argument names the adapter. The first line of standard input is the endpoint, as JSON. The second ends the measurement.
"""

import importlib
import json
import sys
import threading
import time
import uuid
from collections import Counter
from contextlib import closing

from clients.client import Endpoint, StoreClient

INTERVAL_SECONDS = 0.005
TIMEOUT_SECONDS = 60
# The measurement ends after this many further responses.
LAST_RESPONSES = 5


def measure(adapter: type[StoreClient], endpoint: Endpoint, ending: threading.Event) -> dict[str, float]:
    """Fails unless the store has every acknowledged write afterwards."""
    key = uuid.uuid4().hex
    acknowledged: list[int] = []
    errors: Counter[str] = Counter()
    longest, last, left = 0.0, time.monotonic(), LAST_RESPONSES
    while left:
        value = len(acknowledged) + errors.total()
        try:
            with closing(adapter(endpoint, TIMEOUT_SECONDS)) as client:
                client.append(key, value)
        except Exception as error:  # Each library has its own exception types.
            errors["refused" if "Connection refused" in str(error) else "other errors"] += 1
            if time.monotonic() - last > TIMEOUT_SECONDS:
                raise
        else:
            now = time.monotonic()
            longest, last = max(longest, now - last), now
            acknowledged.append(value)
            left -= ending.is_set()
        time.sleep(INTERVAL_SECONDS)
    with closing(adapter(endpoint, TIMEOUT_SECONDS)) as client:
        if lost := set(acknowledged) - set(client.items(key)):
            raise SystemExit(f"{len(lost)} of {len(acknowledged)} acknowledged writes are lost.")
    return {"pause": 1000 * longest, "refused": errors["refused"], "other errors": errors["other errors"]}


def main() -> None:
    adapter = importlib.import_module(f"clients.adapters.{sys.argv[1]}").Store
    endpoint = Endpoint(**json.loads(input()))
    ending = threading.Event()

    def wait_for_end() -> None:
        sys.stdin.readline()
        ending.set()

    threading.Thread(target=wait_for_end, daemon=True).start()
    print("started", flush=True)
    print(json.dumps(measure(adapter, endpoint, ending)), flush=True)


if __name__ == "__main__":
    main()
