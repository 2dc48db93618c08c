"""Logged-in users of samples/AspNetCore. They run until standard input closes, and print a JSON report.

Usage: aspnet_users.py URL PASSWORD
"""

import json
import re
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import requests


class User:
    """Logs in once, then loads pages with their assets and submits their forms. It neither caches nor retries."""

    def __init__(self, name: str, url: str, password: str) -> None:
        self.name, self.url = name, url
        self.session = requests.Session()
        self.session.trust_env = False
        self.requests = self.assets = self.orders = 0
        self.failures: list[str] = []
        self.versions: set[str] = set()
        self.submit("/Login", self.send("/Login"), Name=name, Password=password)

    def send(self, path: str, form: dict[str, str] | None = None) -> str:
        self.requests += 1
        response = self.session.request("POST" if form else "GET", self.url + path, data=form, allow_redirects=False, timeout=30)
        outcome = response.status_code, response.headers.get("Location")
        if outcome != ((302, "/") if form else (200, None)):
            raise ValueError(f"{response.request.method} {path}: {outcome}")
        return response.text

    def submit(self, path: str, page: str, **fields: str) -> None:
        [token] = re.findall(r'name="__RequestVerificationToken"[^>]* value="([^"]+)"', page)
        self.send(path, {**fields, "__RequestVerificationToken": token})

    def visit(self, stop: threading.Event) -> None:
        page = self.send("/")
        [version] = re.findall(rf"(?s)Orders of {self.name}<.*Version ([\d.]+)<", page)
        self.versions.add(version)
        # The version can change between a page and its assets or form.
        stop.wait(0.2)
        style, script = re.findall(r'"(/site\.\w+\.(?:css|js))"', page)
        for path in style, script:
            self.assets += 1
            if f"/* {version} */" not in self.send(path):
                raise ValueError(f"{path} is not from {version}")
        self.submit("/", page, Item=str(self.orders + 1))
        self.orders += 1

    def run(self, stop: threading.Event) -> dict[str, object]:
        while not stop.wait(0.05):
            try:
                self.visit(stop)
            except (requests.RequestException, ValueError) as error:
                self.failures.append(str(error))
        counts = {"Requests": self.requests, "Assets": self.assets, "Orders": self.orders}
        return {"Name": self.name, **counts, "Versions": sorted(self.versions), "Failures": self.failures}


def main() -> None:
    users = [User(f"user{number}", *sys.argv[1:]) for number in range(4)]
    print("ready", flush=True)
    stop = threading.Event()
    with ThreadPoolExecutor(len(users)) as pool:
        reports = [pool.submit(user.run, stop) for user in users]
        try:
            sys.stdin.read()
        finally:
            stop.set()
        print(json.dumps([report.result() for report in reports]))


if __name__ == "__main__":
    main()
