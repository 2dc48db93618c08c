"""Users of the web applications, on the requests library."""

import re
from dataclasses import replace

import requests

from clients.client import HOST, Endpoint, OrderClient, expect


class WebClient(OrderClient):
    reopens = True

    def __init__(self, endpoint: Endpoint, timeout: float) -> None:
        super().__init__(endpoint, timeout)
        self.session = requests.Session()
        self.session.trust_env = False
        self.session.headers["Host"] = HOST

    def send(self, method: str, path: str, status: int, form: dict[str, str] | None = None) -> requests.Response:
        url = f"http://{self.endpoint.address}:{self.endpoint.port}{path}"
        response = self.session.request(method, url, data=form, timeout=self.timeout, allow_redirects=False)
        if response.status_code != status:
            raise ValueError(f"{method} {path} returned {response.status_code} instead of {status}: {response.text[:400]}")
        return response

    def close(self) -> None:
        self.session.close()


class Nginx(WebClient):
    def order(self, item: str) -> None:
        self.server = self.send("POST", f"/orders?item={item}", 201).text


class DirectNginx(Nginx):
    """Uses the port that the image exposes instead of the gateway."""

    modes = ("fresh",)

    def __init__(self, endpoint: Endpoint, timeout: float) -> None:
        super().__init__(replace(endpoint, port=8000), timeout)


class Express(WebClient):
    delay_milliseconds = 0

    def order(self, item: str) -> None:
        receipt = self.send("POST", "/orders", 201, {"item": item, "delay": str(self.delay_milliseconds)}).json()
        expect(receipt["item"], item)
        self.server = receipt["version"]


class SlowExpress(Express):
    """Almost always has a request in flight whose row is already committed."""

    delay_milliseconds = 700


def find(pattern: str, page: str) -> str:
    found = re.search(pattern, page)
    if not found:
        raise ValueError(f"{pattern} is not on the page: {page[:400]}")
    return found[1]


class Django(WebClient):
    """Logs in once. Each order submits the previous page's form, so sessions and CSRF tokens cross every switch."""

    modes = ("fresh", "keepalive")

    def __init__(self, endpoint: Endpoint, timeout: float) -> None:
        super().__init__(endpoint, timeout)
        self._check_protections()
        login = {"username": "ada", "password": endpoint.options["password"]}
        self._submit("/login/", self.send("GET", "/login/", 200).text, login)
        self._page = self.send("GET", "/", 200).text

    def order(self, item: str) -> None:
        # The POST comes last, so that a failed GET cannot hide its acknowledgement.
        previous, self._page = self._page, self.send("GET", "/", 200).text
        self.server = find(r"<title>Shop (.+)</title>", self._page)
        self._submit("/", previous, {"item": item, "quantity": "2"})

    def _check_protections(self) -> None:
        """Successful orders prove nothing about hosts, sessions and tokens unless Django checks them."""
        self.session.headers["Host"] = "other.test"
        self.send("GET", "/login/", 400)
        self.session.headers["Host"] = HOST
        expect(self.send("GET", "/", 302).headers["Location"], "/login/?next=/")
        self.send("POST", "/login/", 403)

    def _submit(self, path: str, page: str, form: dict[str, str]) -> None:
        token = find(r'name="csrfmiddlewaretoken" value="(\w+)"', page)
        expect(self.send("POST", path, 302, form | {"csrfmiddlewaretoken": token}).headers["Location"], "/")
