"""Replaces the shop of the demo with one that is healthy, and misbehaves once it gets orders. The file "fault" says how."""

import os
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

fault = Path("fault").read_text().strip()


class Hooks(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def serve(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_GET = do_PUT = serve


class Customers(BaseHTTPRequestHandler):
    def serve(self) -> None:
        if fault == "hangs":
            threading.Event().wait()
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if fault == "crashes" and self.command == "GET":
            os._exit(1)
        self.send_response(200)
        self.end_headers()
        while fault == "floods":
            self.wfile.write(b"x" * 65536)
            print("flooding", file=sys.stderr)

    do_GET = do_PUT = serve


customers = ThreadingHTTPServer(("", 8000), Customers)
threading.Thread(target=ThreadingHTTPServer(("", 8001), Hooks).serve_forever).start()
customers.serve_forever()
