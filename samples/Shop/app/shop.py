"""A shop that keeps its orders in SQLite. Amounts are in cents.

Port 8000, behind the gateway:  PUT /orders/NUMBER {"net": 1000, "category": "books"}, GET /orders/NUMBER
Port 8001, for the hooks:       GET /health, GET /orders, PUT /orders, POST /recalculate/NUMBER
"""

import json
import os
import re
import sqlite3
import threading
import uuid
from datetime import datetime, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from tax import tax_of

INSERT = "INSERT OR IGNORE INTO orders VALUES (:number, :net, :category, :tax, :receipt, :created)"

lock = threading.Lock()
database = sqlite3.connect(os.path.join(os.environ["VM_STATE"], "shop.db"), check_same_thread=False)
database.row_factory = sqlite3.Row


def now() -> str:
    return datetime.now(timezone.utc).isoformat()


def find(number: int) -> dict[str, Any] | None:
    row = database.execute("SELECT * FROM orders WHERE number = ?", [number]).fetchone()
    return dict(row) if row else None


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def route(self, body: Any) -> tuple[int, Any]:
        raise NotImplementedError

    def serve(self) -> None:
        content = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        try:
            with lock, database:
                status, result = self.route(json.loads(content or "null"))
        except (KeyError, TypeError, ValueError) as error:
            status, result = 400, {"error": repr(error)}
        response = json.dumps(result).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(response)))
        self.end_headers()
        self.wfile.write(response)

    do_GET = do_PUT = do_POST = serve

    def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
        """Only errors are logged."""


class Customers(Handler):
    def route(self, body: Any) -> tuple[int, Any]:
        if not (path := re.fullmatch(r"/orders/(\d{1,15})", self.path)):
            return 404, {"error": "no such path"}
        number = int(path[1])
        if self.command == "PUT":
            order = {"number": number, "net": int(body["net"]), "category": str(body["category"])}
            tax = tax_of(int(body["net"]), body["category"])
            database.execute(INSERT, order | {"tax": tax, "receipt": str(uuid.uuid4()), "created": now()})
        stored = find(number)
        return (200, stored | {"served": now()}) if stored else (404, {"error": "no such order"})


class Hooks(Handler):
    def route(self, body: Any) -> tuple[int, Any]:
        if self.path == "/health":
            return 200, "ok"
        if self.command == "GET":
            return 200, [dict(row) for row in database.execute("SELECT * FROM orders")]
        if self.command == "PUT":
            database.execute("DELETE FROM orders")
            database.executemany(INSERT, body)
            return 200, len(body)
        if not (order := find(int(self.path.removeprefix("/recalculate/")))):
            return 404, {"error": "no such order"}
        tax = tax_of(order["net"], order["category"])
        database.execute("UPDATE orders SET tax = ? WHERE number = ?", [tax, order["number"]])
        return 200, tax


if __name__ == "__main__":
    database.executescript(
        "PRAGMA journal_mode = WAL;"
        "CREATE TABLE IF NOT EXISTS orders (number INTEGER PRIMARY KEY, net, category, tax, receipt, created)"
    )
    customers = ThreadingHTTPServer(("", 8000), Customers)
    threading.Thread(target=ThreadingHTTPServer(("", 8001), Hooks).serve_forever, daemon=True).start()
    customers.serve_forever()
