"""Loads sample data of every type. Usage: cutover.redis.sample URL MEGABYTES [--crashes]"""

import random
import sys
from typing import cast

import redis
from redis.cluster import RedisCluster

DAY = 86400
LIBRARY = "#!lua name=sample\nredis.register_function('answer', function() return 42 end)"


def add_streams(server: redis.Redis) -> None:
    for number in range(1, 201):
        server.xadd("sample:stream", {"number": number, b"\0": b"\r\n"}, id=f"{number}-1")
    server.xgroup_create("sample:stream", "workers", id="0")
    server.xreadgroup("workers", "busy", {"sample:stream": ">"}, count=5)
    server.xack("sample:stream", "workers", "2-1")
    server.xclaim("sample:stream", "workers", "second", 0, ["3-1"])
    server.xgroup_createconsumer("sample:stream", "workers", "idle")
    # 1-1 and 4-1 stay pending without their entries.
    server.xtrim("sample:stream", 199, approximate=False)
    server.xdel("sample:stream", "4-1", "200-1")
    server.xgroup_create("sample:empty-stream", "workers", mkstream=True)


def add_types(server: redis.Redis) -> None:
    server.set(b"sample:" + bytes(range(256)), b"\n\n*1\r\n$8\r\nFLUSHALL\r\n\0\n")
    server.set("sample:empty", "")
    server.set("sample:expiring", "tomorrow", ex=DAY)
    server.setbit("sample:bitmap", 1_000_000, 1)
    server.geoadd("sample:places", (13.361389, 38.115556, "Palermo"))
    # Small and large collections have different encodings.
    for size in 3, 600:
        members = [f"m{number}" for number in range(size)]
        server.rpush(f"sample:list:{size}", *members)
        server.sadd(f"sample:set:{size}", *members)
        server.sadd(f"sample:integers:{size}", *range(size))
        server.hset(f"sample:hash:{size}", mapping={member: member * 2 for member in members})
        server.expire(f"sample:hash:{size}", DAY)
        server.zadd(f"sample:scores:{size}", {member: rank / 7 for rank, member in enumerate(members)} | {"top": float("inf")})
        server.pfadd(f"sample:hll:{size}", *range(size * 10))
    add_streams(server)
    if isinstance(server, RedisCluster):
        return
    server.set("sample:elsewhere", "database 15", ex=DAY)
    server.move("sample:elsewhere", 15)
    server.function_load(LIBRARY)
    server.execute_command("ACL SETUSER", "reader", "on", ">sample", "~sample:*", "+get")
    if server.config_get("aclfile")["aclfile"]:
        server.execute_command("ACL SAVE")


def fill(server: redis.Redis, megabytes: int) -> None:
    if not server.exists("sample:empty"):
        add_types(server)
    for megabyte in range(megabytes):
        generator = random.Random(megabyte)
        batch = server.pipeline(transaction=False)
        for number in range(1000):
            batch.setnx(f"sample:bulk:{megabyte}:{number}", generator.randbytes(1000))
        batch.execute()


def main(url: str, megabytes: str, *options: str) -> None:
    server = redis.Redis.from_url(url)
    if server.info()["cluster_enabled"]:
        server = cast(redis.Redis, RedisCluster.from_url(url))
    fill(server, int(megabytes))
    if "--crashes" in options:
        # A logical copy rewrites the source's AOF as commands. A server that restarts from such a file drops the pending ids
        # of deleted entries, which is a known limit (docs/recipes/redis.md).
        server.xack("sample:stream", "workers", "1-1", "4-1")


if __name__ == "__main__":
    main(*sys.argv[1:])
