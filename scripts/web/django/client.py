"""Users of samples/Django, on the requests library."""

import re

from web.client import HOST, Endpoint, HttpClient, expect


def find(pattern: str, page: str) -> str:
    found = re.search(pattern, page)
    if not found:
        raise ValueError(f"{pattern} is not on the page: {page[:400]}")
    return found[1]


class Browser(HttpClient):
    """Logs in once. Each order submits the previous page's form, so sessions and CSRF tokens cross every switch."""

    def __init__(self, endpoint: Endpoint) -> None:
        super().__init__(endpoint)
        self._check_protections()
        self._submit("/login/", self.send("GET", "/login/", 200).text, {"username": "ada", "password": endpoint.password})
        self._page = self.send("GET", "/", 200).text

    def order(self, item: str) -> str:
        # The POST comes last, so that a failed GET cannot hide its acknowledgement.
        previous, self._page = self._page, self.send("GET", "/", 200).text
        version = find(r"<title>Shop (.+)</title>", self._page)
        self._submit("/", previous, {"item": item, "quantity": "2"})
        return version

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


class ReconnectingBrowser(Browser):
    """Opens a new connection for each order."""

    def order(self, item: str) -> str:
        self.session.close()
        return super().order(item)


CLIENTS = [Browser, ReconnectingBrowser]
