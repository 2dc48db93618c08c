"""Writes keys to each etcd member, one per connection, until standard input ends. Then prints each key and its outcome.

Usage: etcd_writers.py PREFIX ADDRESS...    Keys are in base64, so the prefix needs a multiple of four characters.
"""

import http.client
import json
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing


def put(address: str, key: str) -> str:
    with closing(http.client.HTTPConnection(address, 2379, timeout=100)) as connection:
        try:
            connection.connect()
        except OSError as error:
            return f"cannot connect: {error!r}"
        try:
            connection.request("POST", "/v3beta/kv/put", json.dumps({"key": key}))
            response = connection.getresponse()
            body = response.read()
            return "200" if response.status == 200 else repr(body)
        except (OSError, http.client.HTTPException) as error:
            return repr(error)


def write(address: str, prefix: str, stopping: threading.Event) -> list[str]:
    lines: list[str] = []
    while not lines or not stopping.wait(0.25):
        key = f"{prefix}{len(lines):07}"
        lines.append(f"{key} {put(address, key)}")
    return lines


def main(prefix: str, *addresses: str) -> None:
    stopping = threading.Event()
    with ThreadPoolExecutor(len(addresses)) as threads:
        writers = [threads.submit(write, address, f"{prefix}{index}", stopping) for index, address in enumerate(addresses)]
        print("writing", flush=True)
        sys.stdin.read()
        stopping.set()
    print("\n".join(line for writer in writers for line in writer.result()))


if __name__ == "__main__":
    main(*sys.argv[1:])
