"""Users of the nginx image, on the requests library."""

from dataclasses import replace

from web.client import Endpoint, HttpClient


class Post(HttpClient):
    def order(self, item: str) -> str:
        return self.send("POST", f"/orders?item={item}", 201).text


class DirectPost(Post):
    """Uses the port that the image exposes instead of the gateway, with a new connection for each order."""

    def __init__(self, endpoint: Endpoint) -> None:
        super().__init__(replace(endpoint, port=8000))

    def order(self, item: str) -> str:
        with self.session:
            return super().order(item)


CLIENTS = [Post, DirectPost]
