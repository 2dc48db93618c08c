"""Gives a server and an unswitched reference the same writes, and compares them.

Usage: tests.Differential.redis.differential URL REFERENCE_URL. Each line of input gets one line of JSON:
    load GROUP SEED...   replaces the data with that of the seeds, under the group's settings
    write                starts writing
    stop                 stops writing
    compare              lists each seed's differences
"""

import json
import os
import random
import sys
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor

import redis

from cutover.redis.digest import read_keys
from tests.Differential.redis.operations import SETTINGS, Command, Writer, prefix_of

COUNTER = "transactions"
TIMEOUT_SECONDS = 180


def connect(url: str, database: int = 0) -> redis.Redis:
    return redis.Redis.from_url(url, db=database, socket_timeout=TIMEOUT_SECONDS)


def read_common(url: str) -> dict[str, object]:
    server = connect(url)
    settings = server.config_get("*")
    found: dict[str, object] = {name: settings[name] for name in SETTINGS}
    found["users"] = sorted(sorted(set(user.split()) - {"alldbs", "sanitize-payload"}) for user in server.acl_list())
    found["functions"] = sorted(library[-1] for library in server.function_list(withcode=True))
    found[COUNTER] = server.get(COUNTER)
    return found


def read_data(url: str) -> dict[tuple[str, bytes], tuple[int, object]]:
    found: dict[tuple[str, bytes], tuple[int, object]] = {}
    for name in connect(url).info("keyspace"):
        server = connect(url, int(name[2:]))
        for kind, content in read_keys(server, "seed*"):
            assert isinstance(content, tuple)
            key, expiry, value = content
            # Counting changes the stored bytes.
            found[name, key] = expiry, (kind, server.pfcount(key) if b":hll:" in key else value)
    return found


def describe(actual: str, expected: str) -> str:
    start = max(0, len(os.path.commonprefix([actual, expected])) - 60)
    return f"{actual[start:]:.200}, not {expected[start:]:.200}"


class Pair:
    def __init__(self, url: str, reference_url: str) -> None:
        self._urls = url, reference_url
        self._server, self._reference = connect(url), connect(reference_url)
        self._writers: dict[int, Writer] = {}
        self._random = random.Random()
        self._count = 0
        self._stopping = threading.Event()
        self._writing: Future[None] | None = None

    def load(self, group: int, seeds: list[int]) -> None:
        self._random.seed(group)
        self._writers = {seed: Writer(seed) for seed in seeds}
        self._count = 0
        users = [name for name in self._reference.acl_users() if name.startswith("seed")]
        self._administer(("FLUSHALL",), ("FUNCTION", "FLUSH"), ("ACL", "DELUSER", "none", *users))
        self._administer(*[("CONFIG", "SET", name, self._random.choice(values)) for name, values in SETTINGS.items()])
        self._administer(self._new_password())
        for writer in self._writers.values():
            self._administer(*writer.create())
            self._apply([command for _ in range(80) for command in writer.write()])

    def start(self) -> None:
        self._stopping.clear()
        source = redis.ConnectionPool.from_url(self._urls[0], socket_timeout=TIMEOUT_SECONDS).get_connection("MULTI")
        self._writing = ThreadPoolExecutor(1).submit(self._write, source)

    def stop(self) -> int:
        self._stopping.set()
        assert self._writing
        self._writing.result()
        return self._count

    def compare(self) -> dict[int, list[str]]:
        settings, reference = map(read_common, self._urls)
        changed = [name for name in reference if settings[name] != reference[name]]
        common = [f"{name}: {describe(repr(settings[name]), repr(reference[name]))}" for name in changed]
        actual, expected = map(read_data, self._urls)
        now = time.time() * 1000
        differences = {seed: list(common) for seed in self._writers}
        for place in actual.keys() | expected.keys():
            both = actual.get(place), expected.get(place)
            # A key may have expired while the servers were read.
            if both[0] == both[1] or all(entry is None or entry[0] == -2 or 0 < entry[0] <= now for entry in both):
                continue
            owners = [seed for seed in differences if place[1].startswith(prefix_of(seed))] or list(differences)
            for seed in owners:
                differences[seed].append(f"{place}: {describe(*map(repr, both))}")
        return differences

    def _write(self, source: redis.Connection) -> None:
        is_connected = True
        while not self._stopping.wait(0.06):
            self._apply([command for writer in self._writers.values() for command in writer.write()])
            # Redis forgets such changes when it restarts, so only those that precede the switch can be expected afterwards.
            if is_connected and self._random.randrange(10) == 0:
                name = self._random.choice(("maxmemory-policy", "notify-keyspace-events", "slowlog-max-len"))
                setting: Command = ("CONFIG", "SET", name, self._random.choice(SETTINGS[name]))
                is_connected = self._change_source(source, self._random.choice((setting, self._new_password())))
        source.disconnect()

    def _change_source(self, source: redis.Connection, command: Command) -> bool:
        """Sends a command over a connection from before the switch, and returns whether that is still open."""
        is_connected = True
        try:
            source.send_packed_command(source.pack_commands([("MULTI",), command, ("INCR", COUNTER), ("EXEC",)]))
            for _ in range(4):
                source.read_response()
        except redis.ConnectionError:
            is_connected = False
            self.reconnect()
        if is_connected or int(self._server.get(COUNTER)) > self._count:
            self._count += 1
            self._execute(self._reference, [command])
        return is_connected

    def _new_password(self) -> Command:
        return "ACL", "SETUSER", "app", "resetpass", f">{self._random.random()}"

    def _administer(self, *commands: Command) -> None:
        for command in commands:
            self._reference.execute_command(*command)
            self._server.execute_command(*command)

    def _apply(self, commands: list[Command]) -> None:
        """Executes a transaction exactly once. After a lost connection, the counter tells whether it ran."""
        self._count += 1
        self._execute(self._reference, commands)
        deadline, is_unknown = time.monotonic() + TIMEOUT_SECONDS, False
        while True:
            try:
                if not is_unknown or int(self._server.get(COUNTER) or 0) != self._count:
                    self._execute(self._server, commands)
                return
            except redis.ConnectionError:
                is_unknown = True
                self._wait(deadline)

    def _execute(self, server: redis.Redis, commands: list[Command]) -> None:
        transaction = server.pipeline()
        for command in commands:
            transaction.execute_command(*command)
        # Some commands fail on both servers, such as a RENAME of a missing key.
        transaction.execute_command("SELECT", 0).incr(COUNTER).execute(raise_on_error=False)

    @staticmethod
    def _wait(deadline: float) -> None:
        if time.monotonic() > deadline:
            raise TimeoutError("The server accepts no connection.")
        time.sleep(0.05)

    def reconnect(self) -> None:
        self._server.connection_pool.disconnect()
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while True:
            try:
                self._server.ping()
                return
            except redis.ConnectionError:
                self._wait(deadline)


def main(url: str, reference_url: str) -> None:
    pair = Pair(url, reference_url)
    for line in sys.stdin:
        result: object = None
        match line.split():
            case ["load", group, *seeds]:
                pair.reconnect()
                pair.load(int(group), [int(seed) for seed in seeds])
            case ["write"]:
                pair.start()
            case ["stop"]:
                result = pair.stop()
            case ["compare"]:
                pair.reconnect()
                result = pair.compare()
            case _:
                raise ValueError(f"Unknown request: {line}")
        print(json.dumps(result), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
