"""What the workload needs from an application's clients."""

from abc import ABC, abstractmethod
from dataclasses import dataclass

import requests

HOST = "shop.test"
TIMEOUT_SECONDS = 60


@dataclass(frozen=True)
class Endpoint:
    address: str
    port: int
    password: str = ""
    # The path of the certificate to trust, if the port serves HTTPS.
    certificate: str | None = None

    def __str__(self) -> str:
        return f"{self.address}:{self.port}"


class Client(ABC):
    """One user of one node. It never retries, so every failure is recorded."""

    # Whether all orders use one long-lived stream, which stays with the version that accepted it.
    is_stream = False

    def __init__(self, endpoint: Endpoint) -> None:
        self.endpoint = endpoint

    @abstractmethod
    def order(self, item: str) -> str:
        """Places an order and returns the version that served it. Raises an exception on any unexpected response."""


class HttpClient(Client):
    """A client with a keep-alive connection and cookies."""

    def __init__(self, endpoint: Endpoint) -> None:
        super().__init__(endpoint)
        self.session = requests.Session()
        self.session.trust_env = False
        self.session.headers["Host"] = HOST

    def send(self, method: str, path: str, status: int, form: dict[str, str] | None = None) -> requests.Response:
        url = f"http://{self.endpoint}{path}"
        response = self.session.request(method, url, data=form, timeout=TIMEOUT_SECONDS, allow_redirects=False)
        if response.status_code != status:
            raise ValueError(f"{method} {path} returned {response.status_code} instead of {status}: {response.text[:400]}")
        return response


def expect(actual: object, expected: object) -> None:
    if actual != expected:
        raise ValueError(f"expected {expected!r}, got {actual!r}")
