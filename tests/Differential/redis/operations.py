"""Random data, writes and settings for the differential test. A write has the same effect on every server that gets it."""

import math
import random
import time

Word = bytes | str | int | float
Command = tuple[Word, ...]

SETTINGS = {
    "appendonly": ("yes", "yes", "no"),
    "appendfsync": ("always", "everysec", "no"),
    "save": ("", "3600 1", "900 1 300 10"),
    "aof-use-rdb-preamble": ("yes", "no"),
    "aof-timestamp-enabled": ("yes", "no"),
    "rdbcompression": ("yes", "no"),
    "repl-diskless-sync": ("yes", "no"),
    "repl-diskless-load": ("disabled", "swapdb"),
    "maxmemory": ("0", "1gb", "3gb"),
    "maxmemory-policy": ("noeviction", "allkeys-lru", "volatile-ttl", "allkeys-lfu"),
    "notify-keyspace-events": ("", "KEA", "Ex", "Klg"),
    "hash-max-listpack-entries": ("0", "4", "512"),
    "zset-max-listpack-entries": ("0", "4", "128"),
    "set-max-intset-entries": ("2", "512"),
    "list-compress-depth": ("0", "1"),
    "stream-node-max-entries": ("2", "100"),
    "hll-sparse-max-bytes": ("100", "3000"),
    "client-output-buffer-limit": ("pubsub 1mb 1mb 5", "pubsub 32mb 8mb 60"),
    "replica-announce-ip": ("", "a \"b\" \\ $(c)"),
    "slowlog-max-len": ("128", "7"),
    "timeout": ("0", "900"),
    # A restart must not make up for data that the switch did not save.
    "shutdown-on-sigterm": ("nosave",),
}
ODD_BYTES = (b"", b"\0", b"\0a", b"\0b", b"\r\n", b"\n\n", b"\xff\xfe", b" \"'\\", b"\r\n\0x", b"*1\r\n$4\r\nPING\r\n")
KINDS = ("text", "number", "lease", "list", "set", "hash", "scores", "stream", "hll", "bits", "places")


def prefix_of(seed: int) -> bytes:
    return f"seed{seed}:".encode()


class Writer:
    """The key space of one seed."""

    def __init__(self, seed: int) -> None:
        self._seed = seed
        self._random = random.Random(seed)
        self._kinds = self._random.sample(KINDS, self._random.randint(4, len(KINDS)))
        self._databases = self._random.sample(range(16), 2)
        self._names = [self._random.choice(ODD_BYTES) + self._random.randbytes(self._random.randint(0, 2)) for _ in range(5)]
        self._clock = 0

    def create(self) -> list[Command]:
        """Returns the seed's user and function."""
        rules = self._random.choice((("~*", "+get"), ("%R~a*", "&news", "+get", "+set"), ("+ping", "(~b* +set)")))
        library = f"#!lua name=seed{self._seed}\nredis.register_function('f{self._seed}', function() return {self._seed} end)"
        return [("ACL", "SETUSER", f"seed{self._seed}", "on", f">{self._seed}", *rules), ("FUNCTION", "LOAD", library)]

    def write(self) -> list[Command]:
        """Returns one transaction."""
        self._clock += 1
        kind = self._random.choice(self._kinds)
        key, other = self._key(kind), self._key(kind)
        database = self._random.choice(self._databases)
        commands: list[Command] = [("SELECT", database), *self._change(kind, key)]
        later = int(time.time() * 1000) + self._random.randint(10**7, 10**10)
        extras: list[Command] = [("DEL", other), ("RENAME", key, other), ("PERSIST", key), ("PEXPIREAT", key, later)]
        extras += [("COPY", key, other, "DB", sum(self._databases) - database, "REPLACE")]
        if self._random.random() < 0.25:
            commands.append(self._random.choice(extras))
        return commands

    def _key(self, kind: str) -> bytes:
        return prefix_of(self._seed) + kind.encode() + b":" + self._random.choice(self._names)

    def _value(self) -> bytes:
        size = self._random.choice((0, 1, 8, 8, 8, 70, 70, 3000))
        return self._random.choice(ODD_BYTES) + self._random.randbytes(size)

    def _change(self, kind: str, key: bytes) -> list[Command]:
        value, number, field = self._value(), self._random.randint(-50, 50), self._random.choice(ODD_BYTES)
        score = self._random.choice((number / 7, 1e300, math.inf, -math.inf, 2**53))
        soon = int(time.time() * 1000) + self._random.randint(15_000, 29_000)
        entry = f"{self._clock}-1"
        add: Command = ("XADD", key, entry, field, value)
        read: Command = ("XREADGROUP", "GROUP", "g", number % 3, "STREAMS", key, ">")
        choices: dict[str, list[list[Command]]] = {
            "text": [[("SET", key, value)], [("APPEND", key, value)], [("SETRANGE", key, abs(number) * 1400, value)]],
            "number": [[("INCRBY", key, number)], [("EVAL", "return redis.call('INCRBY', KEYS[1], 3)", 1, key)]],
            # These expire during the test, so a write must not depend on their earlier values.
            "lease": [[("SET", key, value, "PXAT", soon)]],
            "list": [[("RPUSH", key, value, number)], [("LPUSH", key, value)], [("LPOP", key)], [("LTRIM", key, 0, 9)]],
            "set": [[("SADD", key, number, number * 3)], [("SADD", key, value)], [("SREM", key, number)]],
            "hash": [[("HSET", key, field, value)], [("HINCRBY", key, number, 1)], [("HDEL", key, field)]],
            "scores": [[("ZADD", key, score, value)], [("ZINCRBY", key, 0.1, number)], [("ZPOPMIN", key)]],
            "stream": [
                [add],
                [add, ("XTRIM", key, "MAXLEN", 3)],
                [add, ("XDEL", key, entry)],
                [("XGROUP", "CREATE", key, "g", 0, "MKSTREAM"), add, read],
            ],
            "hll": [[("PFADD", key, *range(number, number + 60))]],
            "bits": [[("SETBIT", key, abs(number) * 999, 1)], [("BITFIELD", key, "INCRBY", "u8", 16, 7)]],
            "places": [[("GEOADD", key, number * 3.1, number * 1.3, field)]],
        }
        return self._random.choice(choices[kind])
