"""Runs 12 BLPOP workers and a slow producer until a file appears, then prints the acknowledged jobs that were lost.

usage: job_queue.py HOST PORT STOP_FILE
"""
import json
import os
import sys
import threading
import time

import redis

WORKERS = 12
SLOW_ENQUEUE = """
local function now() local time = redis.call('TIME') return time[1] + time[2] / 1e6 end
local start = now()
while now() - start < 0.2 do end
return redis.call('RPUSH', KEYS[1], ARGV[1])
"""

host, port, stop_file = sys.argv[1:]
acknowledged, received = set(), set()


def work():
    client = redis.Redis(host, int(port))
    while True:
        try:
            received.add(int(client.blpop("jobs")[1]))
        except redis.ConnectionError:
            pass


for _ in range(WORKERS):
    threading.Thread(target=work, daemon=True).start()
producer = redis.Redis(host, int(port))
job = 0
while not os.path.exists(stop_file):
    job += 1
    try:
        producer.eval(SLOW_ENQUEUE, 1, "jobs", job)
        acknowledged.add(job)
        producer.set("acknowledged", len(acknowledged))
    except redis.ConnectionError:
        pass
deadline = time.monotonic() + 10
while acknowledged - set(received) and time.monotonic() < deadline:
    time.sleep(0.05)
print(json.dumps({"acknowledged": len(acknowledged), "lost": sorted(acknowledged - set(received))}))
