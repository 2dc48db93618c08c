"""Users of the Node.js application, on the requests and websocket-client libraries."""

import json

import websocket

from web.client import HOST, TIMEOUT_SECONDS, Client, Endpoint, HttpClient, expect


def read_receipt(text: str, item: str) -> str:
    receipt = json.loads(text)
    expect(receipt["item"], item)
    return str(receipt["version"])


class Post(HttpClient):
    delay_milliseconds = 0

    def order(self, item: str) -> str:
        response = self.send("POST", "/orders", 201, {"item": item, "delay": str(self.delay_milliseconds)})
        return read_receipt(response.text, item)


class SlowPost(Post):
    """Almost always has a request in flight whose row is already committed."""

    delay_milliseconds = 700


class WebSocket(Client):
    is_stream = True

    def __init__(self, endpoint: Endpoint) -> None:
        super().__init__(endpoint)
        self._socket = websocket.WebSocket()

    def order(self, item: str) -> str:
        try:
            if not self._socket.connected:
                url = f"ws://{self.endpoint}/orders"
                self._socket = websocket.create_connection(url, TIMEOUT_SECONDS, host=HOST, http_no_proxy=[self.endpoint.address])
            self._socket.send(item)
            return read_receipt(self._socket.recv(), item)
        except Exception:
            self._socket.shutdown()
            raise


CLIENTS = [Post, SlowPost, WebSocket]
