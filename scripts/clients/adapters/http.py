"""Clients on Python's http.client, which needs little CPU time at hundreds of requests per second."""

import json
from http.client import HTTPConnection

from clients.client import Endpoint, OrderClient, expect


class HttpClient(OrderClient):
    def __init__(self, endpoint: Endpoint, timeout: float) -> None:
        self._connection = HTTPConnection(endpoint.address, endpoint.port, timeout)

    def send(self, method: str, path: str, status: int, body: object = None) -> str:
        content, headers = (json.dumps(body), {"Content-Type": "application/json"}) if body else (None, {})
        self._connection.request(method, path, content, headers)
        response = self._connection.getresponse()
        self.server = response.getheader("Vm-Version")
        # The nginx of bench/rollout names its version and the time, also in its errors.
        if served := response.getheader("X-Served"):
            self.server, self.response = served.split()
        text = response.read().decode()
        if response.status != status:
            raise ValueError(f"{method} {path} returned {response.status} instead of {status}: {text[:400]}")
        return text

    def close(self) -> None:
        self._connection.close()


class Rollout(HttpClient):
    def order(self, item: str) -> None:
        self.send("POST", f"/orders?item={item}", 201)


class Notes(HttpClient):
    modes = ("fresh",)

    def order(self, item: str) -> None:
        expect(self.send("POST", f"/cgi-bin/notes.sh?{item}", 200), "1\n")


class Shop(HttpClient):
    """One order in a hundred is for books. scripts/shop checks the amounts in the responses."""

    actions = ("order", "reread")

    def order(self, item: str) -> None:
        order = {"net": 1000 + int(item) * 37 % 9000, "category": "tools" if int(item) % 100 else "books"}
        self.response = self.send("PUT", f"/orders/{item}", 200, order)

    def reread(self, item: str) -> None:
        self.response = self.send("GET", f"/orders/{item}", 200)
