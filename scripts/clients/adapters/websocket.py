"""A user of the Node.js application, on websocket-client."""

import json

import websocket

from clients.client import HOST, Endpoint, OrderClient, expect


class Orders(OrderClient):
    modes = ("stream",)

    def __init__(self, endpoint: Endpoint, timeout: float) -> None:
        url = f"ws://{endpoint.address}:{endpoint.port}/orders"
        self._socket = websocket.create_connection(url, timeout, host=HOST, http_no_proxy=[endpoint.address])

    def order(self, item: str) -> None:
        self._socket.send(item)
        receipt = json.loads(self._socket.recv())
        expect(receipt["item"], item)
        self.server = receipt["version"]

    def close(self) -> None:
        self._socket.shutdown()
