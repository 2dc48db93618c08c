"""Blocked workers on a list and a stream, with redis-py's topology-aware clients. Runs until its input ends.

Usage: cutover.redis.jobs TOPOLOGY HOST PASSWORD
"""

import logging
import sys
import time
from collections import Counter
from collections.abc import Callable
from itertools import count
from threading import Event, Thread
from typing import Any

import redis
from redis.cluster import RedisCluster
from redis.exceptions import RedisClusterException
from redis.sentinel import Sentinel


def connect(topology: str, host: str, password: str) -> Any:
    if topology == "cluster":
        return RedisCluster(host, 6379, password=password)
    if topology == "sentinel":
        return Sentinel([(host, 26379)], sentinel_kwargs={"password": password}).master_for("cache", password=password)
    return redis.Redis(host, password=password)


class Jobs:
    def __init__(self) -> None:
        self.numbers = count()
        self.sent: list[int] = []
        self.received: list[int] = []

    def produce(self, server: Any) -> None:
        number = next(self.numbers)
        if number % 2:
            server.rpush("jobs", number)
        else:
            server.xadd("events", {"number": number})
        self.sent.append(number)
        time.sleep(0.05)

    def pop(self, server: Any) -> None:
        if job := server.blpop("jobs", 1):
            self.received.append(int(job[1]))

    def read(self, server: Any) -> None:
        for _, entries in server.xreadgroup("workers", "worker", {"events": ">"}, block=1000):
            self.received.extend(int(fields[b"number"]) for _, fields in entries)


def repeat(step: Callable[[Any], None], server: Any, stop: Event) -> None:
    while not stop.is_set():
        try:
            step(server)
        except (redis.ConnectionError, RedisClusterException):
            # A switch closes each connection once.
            time.sleep(0.05)


def main(*address: str) -> None:
    # RedisCluster logs each closed connection.
    logging.disable()
    jobs, stop, server = Jobs(), Event(), connect(*address)
    # An earlier run may have left jobs.
    for key in "jobs", "events":
        server.delete(key)
    server.xgroup_create("events", "workers", mkstream=True)
    steps = [jobs.produce] + 3 * [jobs.pop, jobs.read]
    threads = [Thread(target=repeat, args=(step, connect(*address), stop), daemon=True) for step in steps]
    for thread in threads:
        thread.start()
    print("started", flush=True)
    sys.stdin.read()
    if not all(thread.is_alive() for thread in threads):
        sys.exit("A client has failed.")
    stop.set()
    for thread in threads:
        thread.join()
    server = connect(*address)
    jobs.read(server)
    received = Counter(jobs.received + [int(job) for job in server.lrange("jobs", 0, -1)])
    wrong = {number: received[number] for number in jobs.sent if received[number] != 1}
    if wrong or not jobs.sent:
        sys.exit(f"Of {len(jobs.sent)} jobs, these were not delivered once: {wrong}")
    print(len(jobs.sent))


if __name__ == "__main__":
    main(*sys.argv[1:])
