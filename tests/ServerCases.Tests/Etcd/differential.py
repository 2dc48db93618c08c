"""Sends the same seeded changes to a server that is switched and to one that is not, and compares what clients read.

Usage: differential.py REFERENCE_NAMESPACE NAMESPACE ROOT_PASSWORD SEED...

A server is named by the file of its network namespace. Without a password, authentication stays off.

Each line of input is "COMMAND NAMESPACE TEXT", with the switched server's present namespace. TEXT is printed after a success.
    write      sends more changes
    compare    exits with the differences, if there are any; each starts with its seed, unless it concerns the whole server
"""

import base64
import bisect
import ctypes
import http.client
import json
import random
import sys
from typing import Any

Json = dict[str, Any]
Request = tuple[str, Json]
PASSWORDS = ["plain", "a \"b\": $(c) \\ \u00e4"]
CHANGES_PER_WRITE = 6
HISTORY_SAMPLES = 12


def encode(data: bytes) -> str:
    return base64.b64encode(data).decode()


NOTHING = {"key": encode(b"\0")}
EVERYTHING = {"key": encode(b"\0"), "range_end": encode(b"\0")}


class Server:
    def __init__(self, namespace: str) -> None:
        self.token = ""
        self.connection = http.client.HTTPConnection("127.0.0.1", 2379, timeout=180)
        self.connect(namespace)

    def connect(self, namespace: str) -> None:
        """A socket stays in the namespace in which it was created."""
        self.connection.close()
        with open(namespace) as file:
            if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), 0) != 0:
                raise OSError(ctypes.get_errno(), f"Cannot enter {namespace}")
        self.connection.connect()
        self.connection.auto_open = 0

    def send(self, method: str, body: Json, token: str = "") -> Json:
        self.connection.request("POST", f"/v3beta/{method}", json.dumps(body), {"Authorization": token} if token else {})
        result: Json = json.loads(self.connection.getresponse().read())
        if "corrupt" in result.get("error", ""):
            raise RuntimeError(f"A client saw the recipe's alarm: {result}")
        return result

    def call(self, method: str, body: Json) -> Json:
        return self.send(method, body, self.token)

    def log_in(self, password: str) -> None:
        self.token = self.send("auth/authenticate", {"name": "root", "password": password})["token"]

    def revision(self) -> int:
        return int(self.call("kv/range", NOTHING)["header"]["revision"])

    def apply(self, request: Request) -> None:
        method, body = request
        if method == "kv/compaction":
            body = {"revision": max(1, self.revision() - body["keep"]), "physical": True}
        self.call(method, body)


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
        return self.transaction(pick([put, put, put, {"request_delete_range": keys}]))

    def transaction(self, *operations: Json) -> Request:
        """A transaction that always writes a key."""
        self.count += 1
        key, value = encode(f"{self.prefix}~".encode()), encode(b"%d" % self.count)
        return "kv/txn", {"success": [*operations, {"request_put": {"key": key, "value": value}}]}


def content(response: Json) -> Json:
    return {"error": response["error"]} if "error" in response else {k: v for k, v in response.items() if k != "header"}


def read(server: Server, workloads: list[Workload]) -> Json:
    """Everything that clients can read. Names that belong to a seed start with its prefix."""
    last = server.revision()
    seen: Json = {"revision": last, "alarms": content(server.call("maintenance/alarm", {}))}
    oldest = seen["oldest revision"] = bisect.bisect_left(
        range(last), True, lo=1, key=lambda at: "error" not in server.call("kv/range", {**NOTHING, "revision": at})
    )
    for revision in {oldest, *range(last, oldest, -1 - (last - oldest) // HISTORY_SAMPLES)}:
        for item in server.call("kv/range", {**EVERYTHING, "revision": revision}).get("kvs", []):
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
        if server.token:
            token = server.send("auth/authenticate", {"name": f"{workload.prefix}0", "password": workload.password}).get("token")
            seen[f"{workload.prefix} denied keys"] = token and [
                "error" in server.send("kv/range", {"key": encode(key)}, token) for key in workload.keys
            ]
            # etcd checks the permissions of a branch that does not run.
            seen[f"{workload.prefix} denied writes"] = token and [
                "error" in server.send("kv/txn", {"failure": [{"request_put": {"key": encode(key)}}]}, token)
                for key in workload.keys[::3]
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
        self.expected: Json = {}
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
        for workload in self.workloads * CHANGES_PER_WRITE:
            request = workload.change()
            # One token must last through all switches, and a change of users or roles would invalidate it.
            if not (self.subject.token and request[0].startswith("auth/")):
                self.apply(request)
        # etcd 3.3 records its position in the log only with a key, and repeats later changes when it restarts.
        self.apply(self.workloads[0].transaction())
        self.expected = read(self.reference, self.workloads)

    def compare(self) -> None:
        actual = read(self.subject, self.workloads)
        differences = [
            f"{name!r}: {actual.get(name)!s:.200}, expected {self.expected.get(name)!s:.200}"
            for name in sorted(actual | self.expected) if actual.get(name) != self.expected.get(name)
        ]
        if differences:
            sys.exit("\n".join(differences[:50]))


def main(reference: str, subject: str, password: str, *seeds: str) -> None:
    run = Run([Server(subject), Server(reference)], password, [int(seed) for seed in seeds])
    commands = {"write": run.write, "compare": run.compare}
    for line in sys.stdin:
        command, namespace, text = line.strip().split(" ", 2)
        run.subject.connect(namespace)
        commands[command]()
        print(text, flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
