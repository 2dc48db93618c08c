"""Data, write load and planted differences for the verifier's test.

Usage: tests.Differential.redis.planting. The requests (see session.py) are:
    load SEED...   replaces the data with a key for each seed, and returns the commands that plant each seed's difference
    write SEED     starts a write load on other keys, and returns once it runs
    stop           stops it, and returns the number of its transactions
    check          returns the seeds whose key is no longer as it was loaded
"""

import random
import threading
from concurrent.futures import Future, ThreadPoolExecutor

from tests.Differential.redis.differential import TIMEOUT_SECONDS, connect
from cutover.redis.digest import read_keys
from tests.Differential.redis.operations import Command, Writer
from tests.Differential.redis.session import LOCAL_SERVER, serve

TYPES = ("string", "list", "set", "hash", "zset", "stream")
FAULTS = ("missing key", "extra key", "changed element", "missing element", "extra element", "expiry", "special")
DATABASES = (0, 5)
# Several of the verifier's pieces.
LARGE = 1700
EXPIRY = 4_000_000_000_000


class Planting:
    """One key, and commands that leave it slightly different. Consecutive seeds cover all types, faults and sizes."""

    def __init__(self, seed: int) -> None:
        generator = random.Random(seed)
        self.key, self.database = f"planted:{seed}", generator.choice(DATABASES)
        self._type, self._fault = TYPES[seed % len(TYPES)], FAULTS[seed % len(FAULTS)]
        self._size = LARGE if (seed + seed // (len(TYPES) * len(FAULTS))) // 2 % 2 else generator.randint(3, 40)
        self._at = generator.randint(1, self._size - 1)
        self._expires = generator.random() < 0.5
        self._variant = generator.randrange(12)

    def describe(self) -> str:
        return f"{self._fault} in a {self._type} of {self._size}"

    def create(self) -> list[Command]:
        return [] if self._fault == "extra key" else self._fill()

    def plant(self) -> list[Command]:
        key = self.key
        if self._fault == "missing key":
            return [("DEL", key)]
        if self._fault == "extra key":
            return [("SET", key, "x"), *self._expire()] if self._variant % 2 else [("SADD", key, "x"), *self._expire()]
        if self._fault == "expiry":
            return [("PERSIST", key)] if self._expires and self._variant % 2 else [("PEXPIREAT", key, EXPIRY + 1)]
        return self._plant_element()[FAULTS.index(self._fault) - 2 - (self._fault == "special")]

    def _expire(self) -> list[Command]:
        return [("PEXPIREAT", self.key, EXPIRY)] if self._expires else []

    def _fill(self) -> list[Command]:
        key, numbers = self.key, range(1, self._size + 1)
        commands: dict[str, list[Command]] = {
            "string": [("SET", key, "v" * 400 * self._size)],
            "list": [("RPUSH", key, *numbers)],
            "set": [("SADD", key, *numbers)],
            "hash": [("HSET", key, *[word for number in numbers for word in (str(number), "")])],
            "zset": [("ZADD", key, *[word for number in numbers for word in (number / 7, number)])],
            "stream": [("XADD", key, f"{number}-1", "n", number) for number in numbers],
        }
        commands["stream"] += [("XGROUP", "CREATE", key, "g", 0), ("XREADGROUP", "GROUP", "g", "c", "STREAMS", key, ">")]
        return commands[self._type] + self._expire()

    def _plant_element(self) -> list[list[Command]]:
        """A changed, a missing and an extra element, and what is peculiar to the type."""
        key, at, entry, end = self.key, self._at, f"{self._at}-1", self._size + 1
        retyped: list[Command] = [("SET", key, "x", "KEEPTTL")]
        groups: list[Command] = [
            ("XACK", key, "g", entry),
            ("XGROUP", "SETID", key, "g", entry),
            ("XSETID", key, f"{end}-1"),
            ("XGROUP", "CREATE", key, "extra", "$"),
        ]
        choices: dict[str, list[list[Command]]] = {
            "string": [
                [("SETRANGE", key, 400 * at, "w")],
                [("SET", key, "v", "KEEPTTL")],
                [("APPEND", key, "v")],
                [("MOVE", key, sum(DATABASES) - self.database)],
            ],
            "list": [[("LSET", key, at, "x")], [("LREM", key, 1, at)], [("RPUSH", key, at)], [("RPOPLPUSH", key, key)]],
            "set": [[("SREM", key, at), ("SADD", key, end)], [("SREM", key, at)], [("SADD", key, "x")], retyped],
            "hash": [
                [("HSET", key, at, "x")],
                [("HDEL", key, at)],
                [("HSET", key, end, "x")],
                [("HDEL", key, at), ("HSET", key, end, '""')],
            ],
            "zset": [[("ZINCRBY", key, 1e-12, at)], [("ZREM", key, at)], [("ZADD", key, 0, "x")], retyped],
            "stream": [
                [("XCLAIM", key, "g", "other", 0, entry, "JUSTID")],
                [("XDEL", key, entry)],
                [("XADD", key, f"{end}-1", "n", end)],
                [groups[self._variant % len(groups)]],
            ],
        }
        return choices[self._type]


def churn(generator: random.Random) -> list[Command]:
    """Writes to keys that expire during a comparison, and to large ones."""
    number = generator.randrange(LARGE)
    return [
        ("SELECT", 0),
        ("SET", f"short:{number}", number, "PX", generator.randint(1, 1500)),
        ("PEXPIRE", f"short:{generator.randrange(LARGE)}", generator.randint(1, 500)),
        ("INCR", "hot"),
        ("HINCRBY", "busy:hash", number, 1),
        ("ZINCRBY", "busy:zset", 0.1, number),
        (generator.choice(("SADD", "SREM")), "busy:set", number % 3),
        ("RPOPLPUSH", "busy:list", "busy:list"),
        ("XADD", "busy:stream", "MAXLEN", "~", LARGE, "*", "n", number),
        ("XREADGROUP", "GROUP", "g", number % 3, "COUNT", 1, "STREAMS", "busy:stream", ">"),
        ("XAUTOCLAIM", "busy:stream", "g", number % 3, 0, 0, "COUNT", 1, "JUSTID"),
    ]


class Driver:
    def __init__(self) -> None:
        self._server = connect(LOCAL_SERVER)
        # The library cannot parse the response to XAUTOCLAIM JUSTID unless it has built the command.
        self._server.set_response_callback("XAUTOCLAIM", list)
        self._loaded: dict[int, list[object]] = {}
        self._stopping, self._running = threading.Event(), threading.Event()
        self._writing: Future[int] | None = None

    def load(self, seeds: list[int]) -> dict[int, dict[str, str]]:
        plantings = {seed: Planting(seed) for seed in seeds}
        numbers = range(LARGE)
        commands: list[Command] = [("FLUSHALL",), ("RPUSH", "busy:list", *numbers), ("SADD", "busy:set", *numbers)]
        commands += [(name, key, *[n // 2 for n in numbers]) for name, key in (("HSET", "busy:hash"), ("ZADD", "busy:zset"))]
        commands += [("XGROUP", "CREATE", "busy:stream", "g", 0, "MKSTREAM")]
        for planting in plantings.values():
            commands += [("SELECT", planting.database), *planting.create()]
        self._execute(commands, raise_on_error=True)
        self._loaded = {seed: self._read(seed) for seed in seeds}
        return {
            seed: {
                "kind": planting.describe(),
                "plant": ";".join(" ".join(map(str, words)) for words in [("SELECT", planting.database), *planting.plant()]),
            }
            for seed, planting in plantings.items()
        }

    def check(self) -> list[int]:
        return [seed for seed, content in self._loaded.items() if self._read(seed) != content]

    def start(self, seed: int) -> None:
        self._stopping.clear()
        self._running.clear()
        self._writing = ThreadPoolExecutor(1).submit(self._write, seed)
        self._writing.add_done_callback(lambda _: self._running.set())
        if not self._running.wait(TIMEOUT_SECONDS):
            raise TimeoutError("The server accepts no write.")

    def stop(self) -> int:
        self._stopping.set()
        assert self._writing
        return self._writing.result()

    def _read(self, seed: int) -> list[object]:
        return [list(read_keys(connect(LOCAL_SERVER, database), f"planted:{seed}")) for database in DATABASES]

    def _execute(self, commands: list[Command], raise_on_error: bool) -> None:
        transaction = self._server.pipeline()
        for command in [*commands, ("SELECT", 0)]:
            transaction.execute_command(*command)
        transaction.execute(raise_on_error)

    def _write(self, seed: int) -> int:
        generator, writer, count = random.Random(seed), Writer(seed % 8), 0
        while not self._stopping.wait(0.01):
            self._execute(writer.write() + churn(generator), raise_on_error=False)
            count += 1
            self._running.set()
        return count

    def handle(self, words: list[str]) -> object:
        match words:
            case ["load", *seeds]:
                return self.load([int(seed) for seed in seeds])
            case ["write", seed]:
                self.start(int(seed))
                return None
            case ["stop"]:
                return self.stop()
            case ["check"]:
                return self.check()
        raise ValueError(f"Unknown request: {words}")


if __name__ == "__main__":
    serve(Driver().handle)
