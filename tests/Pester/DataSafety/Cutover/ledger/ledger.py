#!/usr/bin/python3
"""A server that stores each line it gets in SQLite, and its hooks. The setting FAULT makes the migration go wrong."""

import os
import shutil
import socketserver
import sqlite3
import sys
import time

FAULT = os.environ.get("FAULT", "")


def open_own() -> sqlite3.Connection:
    database = sqlite3.connect(f"{os.environ['VM_STATE']}/ledger.db", timeout=30, isolation_level=None)
    database.execute("CREATE TABLE IF NOT EXISTS entries (id INTEGER PRIMARY KEY, body BLOB)")
    return database


def open_source() -> sqlite3.Connection:
    return sqlite3.connect(f"file:{os.environ['VM_PREDECESSOR_STATE']}/0/ledger.db?mode=ro", uri=True, timeout=30)


class Writer(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        database = open_own()
        for line in self.rfile:
            database.execute("INSERT INTO entries (body) VALUES (?)", (line,))
            self.wfile.write(line)


def serve() -> None:
    open_own().close()
    socketserver.ThreadingTCPServer(("", 7300), Writer).serve_forever()


def inflate() -> None:
    """Stops short of a full disk, because a busy machine may delay the daemon for longer than the last megabytes take."""
    state = os.environ["VM_STATE"]
    with open(f"{state}/inflated", "wb", buffering=0) as file:
        while shutil.disk_usage(state).free > 15 << 20:
            file.write(bytes(1 << 20))


def migrate() -> None:
    if FAULT == "inflate":
        inflate()
    if FAULT in ("hang", "inflate"):
        time.sleep(600)
    database = open_own()
    (last,) = database.execute("SELECT coalesce(max(id), 0) FROM entries").fetchone()
    rows = open_source().execute("SELECT id, body FROM entries WHERE id > ?", (last,)).fetchall()
    database.execute("BEGIN")
    for number, body in rows:
        if FAULT != "drop" or number % 10 != 1:
            database.execute("INSERT INTO entries VALUES (?, ?)", (number, body))
    database.execute("COMMIT")


def verify() -> None:
    """Rows are only appended, so the source's rows up to the copy's last one are a snapshot."""
    copied, last = open_own().execute("SELECT count(*), max(id) FROM entries").fetchone()
    (expected,) = open_source().execute("SELECT count(*) FROM entries WHERE id <= ?", (last,)).fetchone()
    if copied != expected:
        sys.exit(f"The copy has {copied} of {expected} rows.")


def count() -> None:
    print(*open_own().execute("SELECT count(*) FROM entries").fetchone())


{"serve": serve, "migrate": migrate, "verify": verify, "count": count}[sys.argv[1]]()
