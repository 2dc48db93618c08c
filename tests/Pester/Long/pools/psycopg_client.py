"""psycopg's pool. Pools.ps1 describes the arguments and the output."""

import itertools
import sys
import threading

from psycopg_pool import ConnectionPool

numbers = itertools.count()
stopping = threading.Event()


def write(pool):
    while not stopping.wait(0.04):
        value = next(numbers)
        try:
            with pool.connection() as connection:
                connection.execute("INSERT INTO lists (key, value) VALUES (%s, %s)", (sys.argv[1], value))
            sys.stdout.write(f"{value}\n")
        except Exception as error:
            sys.stdout.write(f"error {' '.join(str(error).split())}\n")


with ConnectionPool("") as shared:
    threads = [threading.Thread(target=write, args=(shared,)) for _ in range(3)]
    for thread in threads:
        thread.start()
    sys.stdin.read()
    stopping.set()
    for thread in threads:
        thread.join()
