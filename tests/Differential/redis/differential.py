"""Gives a server and an unswitched reference the same writes, and compares them.

Usage: tests.Differential.redis.differential REFERENCE_URL. The requests (see session.py) are:
    load GROUP SEED...   gives both the data of the seeds, under the group's settings
    write                starts writing
    stop                 stops writing, after some more writes and a change of settings
    compare              lists each seed's differences
"""

import os
import random
import sys
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor

import redis

from cutover.redis.digest import read_keys
from tests.Differential.redis.operations import SETTINGS, Command, Writer, prefix_of
from tests.Differential.redis.session import LOCAL_SERVER, serve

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
    def __init__(self, reference_url: str) -> None:
        self._urls = LOCAL_SERVER, reference_url
        self._server, self._reference = map(connect, self._urls)
        self._writers: dict[int, Writer] = {}
        self._random = random.Random()
        self._stopping = threading.Event()
        self._writing: Future[None] | None = None

    def load(self, group: int, seeds: list[int]) -> None:
        self._random.seed(group)
        self._writers = {seed: Writer(seed) for seed in seeds}
        self._administer(*[("CONFIG", "SET", name, self._random.choice(values)) for name, values in SETTINGS.items()])
        self._administer(self._new_password())
        for writer in self._writers.values():
            self._administer(*writer.create())
            self._apply([command for _ in range(80) for command in writer.write()])

    def start(self) -> None:
        self._stopping.clear()
        # Its connections may lead to the other version.
        self._server.connection_pool.disconnect()
        self._writing = ThreadPoolExecutor(1).submit(self._write)

    def stop(self) -> None:
        self._stopping.set()
        assert self._writing
        self._writing.result()
        # However fast the pre-copy was, the final copy has something to do.
        for _ in range(10):
            self._write_once()
        self._administer(self._new_setting(), self._new_password())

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

    def _write(self) -> None:
        while not self._stopping.wait(0.06):
            self._write_once()
            if self._random.randrange(10) == 0:
                self._administer(self._random.choice((self._new_setting(), self._new_password())))

    def _write_once(self) -> None:
        self._apply([command for writer in self._writers.values() for command in writer.write()])

    def _new_setting(self) -> Command:
        name = self._random.choice(("maxmemory-policy", "notify-keyspace-events", "slowlog-max-len"))
        return "CONFIG", "SET", name, self._random.choice(SETTINGS[name])

    def _new_password(self) -> Command:
        return "ACL", "SETUSER", "app", "resetpass", f">{self._random.random()}"

    def _administer(self, *commands: Command) -> None:
        for command in commands:
            self._reference.execute_command(*command)
            self._server.execute_command(*command)

    def _apply(self, commands: list[Command]) -> None:
        for server in self._reference, self._server:
            transaction = server.pipeline()
            for command in commands:
                transaction.execute_command(*command)
            # Some commands fail on both servers, such as a RENAME of a missing key.
            transaction.execute_command("SELECT", 0).incr(COUNTER).execute(raise_on_error=False)

    def handle(self, words: list[str]) -> object:
        match words:
            case ["load", group, *seeds]:
                self.load(int(group), [int(seed) for seed in seeds])
            case ["write"]:
                self.start()
            case ["stop"]:
                self.stop()
            case ["compare"]:
                return self.compare()
            case _:
                raise ValueError(f"Unknown request: {words}")
        return None


if __name__ == "__main__":
    serve(Pair(sys.argv[1]).handle)
