"""Sends the same seeded changes to a server that is switched and to one that is not, and compares what clients read.

Usage: tests.Differential.etcd.differential HOST:PORT REFERENCE_HOST:PORT auth|open SEED...

Each line of input gets one line of JSON:
    write      starts to write in the background
    compare    stops writing, and prints the differences by seed; those of the whole server are listed for every seed
    clear      removes all data, users and roles
"""

import base64
import bisect
import http.client
import json
import random
import sys
import threading
import time
from typing import Any

Json = dict[str, Any]
Request = tuple[str, Json]
PASSWORDS = ["plain", "a \"b\": $(c) \\ \u00e4"]
ROOT_PASSWORD = 'root "secret" $1'
RETRY_SECONDS = 180
HISTORY_SAMPLES = 12


def encode(data: bytes) -> str:
    return base64.b64encode(data).decode()


NOTHING = {"key": encode(b"\0")}
EVERYTHING = {"key": encode(b"\0"), "range_end": encode(b"\0")}


class Server:
    def __init__(self, endpoint: str) -> None:
        self.connection = http.client.HTTPConnection(endpoint, timeout=RETRY_SECONDS)
        self.password = self.token = ""
        self.base = 0

    def send(self, method: str, body: Json, token: str = "") -> Json:
        """Repeats a request whose connection is lost. Every change is idempotent."""
        deadline = time.monotonic() + RETRY_SECONDS
        while True:
            try:
                self.connection.request("POST", f"/v3beta/{method}", json.dumps(body), {"Authorization": token} if token else {})
                response = self.connection.getresponse()
                result: Json = json.loads(response.read())
                if "corrupt" in result.get("error", ""):
                    raise RuntimeError(f"A client saw the recipe's alarm: {result}")
                return result
            except (OSError, http.client.HTTPException):
                self.connection.close()
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.05)

    def call(self, method: str, body: Json) -> Json:
        return self.send(method, body, self.token)

    def log_in(self, password: str) -> None:
        self.password = password
        self.token = self.send("auth/authenticate", {"name": "root", "password": password})["token"]

    def revision(self) -> int:
        return int(self.call("kv/range", NOTHING)["header"]["revision"]) - self.base

    def apply(self, request: Request) -> None:
        method, body = request
        if method == "kv/compaction":
            body = {"revision": self.base + max(1, self.revision() - body["keep"]), "physical": True}
        self.call(method, body)

    def clear(self) -> None:
        if token := self.send("auth/authenticate", {"name": "root", "password": ROOT_PASSWORD}).get("token"):
            self.send("auth/disable", {}, token)
        self.password = self.token = ""
        for lease in self.call("kv/lease/leases", {}).get("leases", []):
            self.call("kv/lease/revoke", lease)
        for user in self.call("auth/user/list", {}).get("users", []):
            self.call("auth/user/delete", {"name": user})
        for role in self.call("auth/role/list", {}).get("roles", []):
            self.call("auth/role/delete", {"role": role})
        self.call("kv/deleterange", EVERYTHING)
        self.apply(("kv/compaction", {"keep": 0}))
        self.base += self.revision()


class Workload:
    """The changes of one seed. Its keys, users and roles start with its prefix."""

    def __init__(self, seed: int) -> None:
        self.seed, self.random, self.prefix, self.count = seed, random.Random(seed), f"{seed}/", 0
        parts = [b"\0", b"\xff", b"\n", b"/", b"a", b"A", b" ", "\u00e9".encode(), b'"}']
        self.keys = sorted(self.prefix.encode() + b"".join(self.random.choices(parts, k=1 + index % 5)) for index in range(8))
        self.password = self.random.choice(PASSWORDS)
        # etcd itself loses the lease 2**63 - 1 when it restarts.
        self.leases = [seed, 2**63 - 1 - seed]

    def start(self) -> list[Request]:
        name = f"{self.prefix}0"
        return [
            ("lease/grant", {"ID": self.leases[0], "TTL": 7200}),
            ("auth/user/add", {"name": name, "password": self.password}),
            ("auth/role/add", {"name": name}),
            ("auth/user/grant", {"user": name, "role": name}),
            *(self.change() for _ in range(self.random.randint(8, 20))),
        ]

    def change(self) -> Request:
        pick = self.random.choice
        low, high = sorted(self.random.sample(self.keys, 2))
        keys = {"key": encode(low), "range_end": encode(high)}
        user, role, lease = f"{self.prefix}0", f"{self.prefix}{pick([0, 0, 1])}", pick(self.leases)
        if self.random.random() < 0.3:
            others: list[Request] = [
                ("lease/grant", {"ID": lease, "TTL": self.random.randint(3600, 10**6)}),
                ("kv/lease/revoke", {"ID": lease}),
                ("kv/compaction", {"keep": self.random.randint(0, 80)}),
                ("auth/role/add", {"name": role}),
                ("auth/role/grant", {"name": role, "perm": {"permType": pick(["READ", "WRITE", "READWRITE"]), **keys}}),
                pick([("auth/user/grant", {"user": user, "role": role}), ("auth/user/revoke", {"name": user, "role": role})]),
            ]
            return pick(others)
        value = encode(self.random.randbytes(pick([0, 1, 20, 500])))
        put = {"request_put": {"key": encode(pick(self.keys)), "value": value, "lease": pick([0, 0, lease])}}
        return self.once(pick([put, put, put, {"request_delete_range": keys}]))

    def once(self, *operations: Json) -> Request:
        """A transaction that does nothing if it is repeated."""
        self.count += 1
        key, value = encode(f"{self.prefix}~".encode()), encode(b"%d" % self.count)
        return "kv/txn", {
            "compare": [{"key": key, "target": "VALUE", "value": value}],
            "failure": [*operations, {"request_put": {"key": key, "value": value}}],
        }


def content(response: Json) -> Json:
    return {"error": response["error"]} if "error" in response else {k: v for k, v in response.items() if k != "header"}


def read(server: Server, workloads: list[Workload]) -> Json:
    """Everything that clients can read. Names that belong to a seed start with its prefix."""
    last = server.revision()
    seen: Json = {"revision": last, "alarms": content(server.call("maintenance/alarm", {}))}
    oldest = seen["oldest revision"] = bisect.bisect_left(
        range(last), True, lo=1, key=lambda at: "error" not in server.call("kv/range", {**NOTHING, "revision": server.base + at})
    )
    for revision in {oldest, *range(last, oldest, -1 - (last - oldest) // HISTORY_SAMPLES)}:
        for item in server.call("kv/range", {**EVERYTHING, "revision": server.base + revision}).get("kvs", []):
            item.update({name: int(item[name]) - server.base for name in ("create_revision", "mod_revision")})
            seen[f"{base64.b64decode(item['key']).decode('latin-1')} at {revision}"] = item
    seen["leases"] = sorted(lease["ID"] for lease in server.call("kv/lease/leases", {}).get("leases", []))
    seen["anonymous read"] = content(server.send("kv/range", NOTHING))
    for kind, field in ("user", "name"), ("role", "role"):
        for name in server.call(f"auth/{kind}/list", {})[f"{kind}s"]:
            seen[f"{name} {kind}"] = content(server.call(f"auth/{kind}/get", {field: name}))
    for workload in workloads:
        for lease in workload.leases:
            info = server.call("kv/lease/timetolive", {"ID": lease, "keys": True})
            seen[f"{workload.prefix} lease {lease}"] = [info.get("grantedTTL"), sorted(info.get("keys", []))]
        if server.password:
            token = server.send("auth/authenticate", {"name": f"{workload.prefix}0", "password": workload.password}).get("token")
            seen[f"{workload.prefix} denied keys"] = token and [
                "error" in server.send("kv/range", {"key": encode(key)}, token) for key in workload.keys
            ]
    for count in 10, 100, 200:
        reads = [{"request_range": NOTHING}] * count
        seen[f"{count} operations"] = server.call("kv/txn", {"success": reads}).get("error")
    for size in 20_000, 100_000:
        # Without a comparison, the failure branch never runs.
        put = {"request_put": {"key": encode(b"\0"), "value": encode(bytes(size))}}
        seen[f"{size} bytes"] = server.call("kv/txn", {"failure": [put]}).get("error")
    return seen


class Run:
    def __init__(self, servers: list[Server], password: str, seeds: list[int]) -> None:
        self.subject, self.reference = servers
        self.workloads = [Workload(seed) for seed in seeds]
        self.stopping = threading.Event()
        self.writer: threading.Thread | None = None
        self.failure: Exception | None = None
        self.expected: Json = {}
        for server in servers:
            server.clear()
        requests = [request for workload in self.workloads for request in workload.start()]
        if password:
            requests += [
                ("auth/user/add", {"name": "root", "password": password}),
                ("auth/role/add", {"name": "root"}),
                ("auth/user/grant", {"user": "root", "role": "root"}),
                ("auth/enable", {}),
            ]
        for request in requests:
            self.apply(request)
        for server in servers if password else []:
            server.log_in(password)

    def apply(self, request: Request) -> None:
        self.subject.apply(request)
        self.reference.apply(request)

    def write(self) -> None:
        try:
            while not self.stopping.is_set():
                for workload in self.workloads:
                    request = workload.change()
                    # One token must last through all switches, and a change of users or roles would invalidate it.
                    if not (self.subject.token and request[0].startswith("auth/")):
                        self.apply(request)
                    time.sleep(0.01)
            # etcd 3.3 records its position in the log only with a key, and repeats later changes when it restarts.
            self.apply(self.workloads[0].once())
        except Exception as error:
            self.failure = error

    def start_writing(self) -> None:
        self.stopping.clear()
        self.writer = threading.Thread(target=self.write, daemon=True)
        self.writer.start()

    def compare(self) -> Json:
        if self.writer:
            self.stopping.set()
            self.writer.join()
            if self.failure:
                raise self.failure
            self.writer, self.expected = None, read(self.reference, self.workloads)
        # A restart leaves an idle connection unanswered.
        self.subject.connection.close()
        actual = read(self.subject, self.workloads)
        names = [name for name in sorted(actual | self.expected) if actual.get(name) != self.expected.get(name)]
        prefixes = tuple(workload.prefix for workload in self.workloads)
        return {
            str(workload.seed): [
                f"{name!r}: {actual.get(name)!s:.200}, expected {self.expected.get(name)!s:.200}"
                for name in names if name.startswith(workload.prefix) or not name.startswith(prefixes)
            ][:5]
            for workload in self.workloads
        }


def main(subject: str, reference: str, access: str, *seeds: str) -> None:
    run = Run([Server(subject), Server(reference)], ROOT_PASSWORD if access == "auth" else "", [int(seed) for seed in seeds])
    commands = {"write": run.start_writing, "compare": run.compare, "clear": run.subject.clear}
    for line in sys.stdin:
        print(json.dumps(commands[line.strip()]() or {}), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
