"""Prints checksums of a server's keys, functions and users. Usage: cutover.redis.digest URL [KEY_PREFIX]"""

import hashlib
import sys
from collections import Counter
from collections.abc import Iterator

import redis

BATCH = 1000


def read_stream(server: redis.Redis, key: bytes) -> Iterator[object]:
    stream = server.xinfo_stream(key)
    yield server.xrange(key), stream["last-generated-id"], stream["entries-added"]
    for group in server.xinfo_groups(key):
        yield group["name"], group["last-delivered-id"]
        yield [consumer["name"] for consumer in server.xinfo_consumers(key, group["name"])]
        for entry in server.xpending_range(key, group["name"], "-", "+", stream["entries-added"] + 1):
            yield entry["message_id"], entry["consumer"], entry["times_delivered"]


def read_collection(server: redis.Redis, key: bytes, kind: str) -> object:
    match kind:
        case "list":
            return server.lrange(key, 0, -1)
        case "set":
            return sorted(server.smembers(key))
        case "hash":
            return sorted(server.hgetall(key).items())
        case "zset":
            return server.zrange(key, 0, -1, withscores=True)
    return list(read_stream(server, key))


def read_keys(server: redis.Redis, pattern: str) -> Iterator[tuple[str, object]]:
    keys = list(set(server.scan_iter(pattern, BATCH)))
    for start in range(0, len(keys), BATCH):
        end = start + BATCH
        batch = keys[start:end]
        reads = server.pipeline(transaction=False)
        for key in batch:
            # Unlike GET, MGET tolerates other types.
            reads.pexpiretime(key).mget(key)
        responses = reads.execute()
        for key, expiry, (value,) in zip(batch, responses[::2], responses[1::2]):
            kind = server.type(key).decode() if value is None else "string"
            if kind == "none":
                # It has just expired.
                continue
            yield kind, (key, expiry, read_collection(server, key, kind) if value is None else value)


def read_server(url: str, pattern: str) -> Iterator[tuple[str, object]]:
    server = redis.Redis.from_url(url)
    for database in server.info("keyspace"):
        for kind, content in read_keys(redis.Redis.from_url(url, db=int(database[2:])), pattern):
            yield f"{database} {kind}", content
    for library in server.function_list(withcode=True):
        yield "functions", library[-1]
    for user in server.acl_list():
        yield "users", sorted(set(user.split()) - {"alldbs", "sanitize-payload"})


def main(url: str, prefix: str = "") -> None:
    counts: Counter[str] = Counter()
    checksums: Counter[str] = Counter()
    for group, content in read_server(url, prefix + "*"):
        counts[group] += 1
        checksums[group] ^= int.from_bytes(hashlib.sha256(repr(content).encode()).digest()[:8], "big")
    for group in sorted(counts):
        print(f"{group}: {counts[group]} ({checksums[group]:016x})")


if __name__ == "__main__":
    main(*sys.argv[1:])
