"""Times FAILOVER between two local servers, until the replica accepts a write, and prints the milliseconds.

Usage: bench.cutover.failover PRIMARY_BINARY REPLICA_BINARY MEGABYTES
"""

import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

import redis

from cutover.redis.sample import fill

TIMEOUT_SECONDS = 120
# As durable as the recipe.
OPTIONS = "--bind 127.0.0.1 --appendonly yes --appendfsync always --repl-diskless-sync-delay 0".split()


def wait_until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while time.monotonic() < deadline:
        with suppress(redis.ConnectionError, redis.ReadOnlyError):
            if condition():
                return
        time.sleep(0.001)
    raise SystemExit(f"Timed out waiting until {what}.")


@contextmanager
def server(binary: str, *options: str) -> Iterator[int]:
    """Runs a server and yields its port."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    command = [binary, "--port", str(port), *OPTIONS, *options]
    with tempfile.TemporaryDirectory() as folder:
        with subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL) as process:
            try:
                wait_until(redis.Redis("127.0.0.1", port).ping, f"{binary} has started")
                yield port
            finally:
                process.kill()


def is_acknowledged(primary: redis.Redis) -> bool:
    """This is FAILOVER's best case. Otherwise it waits up to a second for the replica's next acknowledgement."""
    replication = primary.info("replication")
    return bool(replication["slave0"]["offset"] == replication["master_repl_offset"])


def main(older: str, newer: str, megabytes: str) -> None:
    with server(older) as primary_port, server(newer, "--replicaof", "127.0.0.1", str(primary_port)) as replica_port:
        primary, replica = (redis.Redis("127.0.0.1", port) for port in (primary_port, replica_port))
        fill(primary, int(megabytes))
        primary.set("loaded", 1)
        wait_until(lambda: replica.exists("loaded") and is_acknowledged(primary), "the replica has caught up")
        start = time.monotonic()
        primary.execute_command("FAILOVER")
        wait_until(lambda: replica.set("promoted", 1), "the replica accepts writes")
        print(1000 * (time.monotonic() - start))


if __name__ == "__main__":
    main(*sys.argv[1:])
