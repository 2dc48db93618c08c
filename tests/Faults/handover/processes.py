"""Finds a testbed node's processes, and the servers among them that have a data folder. It reads only this machine's /proc."""

import os
from dataclasses import dataclass
from pathlib import Path

SERVERS = ("postgres", "redis-server", "mariadbd", "etcd")
PF_FORKNOEXEC = 0x40


@dataclass(frozen=True)
class Process:
    pid: int
    name: str
    parent: int
    # It still runs its parent's program, as PostgreSQL's sessions and Redis's savers do.
    is_fork: bool


def read(pid: int, file: str) -> str:
    """Returns nothing if the process has exited."""
    try:
        with open(f"/proc/{pid}/{file}", "rb", buffering=0) as source:
            return source.read().decode(errors="replace")
    except OSError:
        return ""


def describe(pid: int) -> Process | None:
    head, _, tail = read(pid, "stat").rpartition(")")
    if not head:
        return None
    fields = tail.split()
    return Process(pid, head.partition("(")[2], int(fields[1]), bool(int(fields[6]) & PF_FORKNOEXEC))


def status(pid: int, name: str) -> list[str]:
    return next((line.split()[1:] for line in read(pid, "status").splitlines() if line.startswith(name + ":")), [])


def is_in_guest(pid: int) -> bool:
    """Such a process has an id here, one in the node, and one in the guest."""
    return len(status(pid, "NSpid")) > 2


class Node:
    def __init__(self, folder: Path, data: Path) -> None:
        """Takes the node's folder and the data folder, both as this machine sees them."""
        self._group = f"/{folder.parent.name}/{folder.name}"
        self._data = data
        self._database = data / "member/snap/db" if (data / "member").is_dir() else None
        self._is_member: dict[str, bool] = {}

    def pids(self) -> list[int]:
        known = self._is_member
        self._is_member = {
            name: known[name] if name in known else self._contains(int(name)) for name in os.listdir("/proc") if name.isdigit()
        }
        return [int(name) for name, is_member in self._is_member.items() if is_member]

    def has_data(self, pid: int) -> bool:
        """etcd keeps its database open, and the others work in their data folder. A guest may have it at another path."""
        try:
            if self._database:
                return read(pid, "comm") == "etcd\n" and any(
                    os.path.samestat(file.stat(), self._database.stat())
                    for file in Path(f"/proc/{pid}/fd").iterdir()
                    if file.exists()
                )
            return os.path.samestat(os.stat(f"/proc/{pid}/cwd"), os.stat(self._data))
        except OSError:
            return False

    def holders(self) -> list[Process]:
        """The processes of all servers that have the data folder."""
        found = (describe(pid) for pid in self.pids() if self.has_data(pid))
        return [process for process in found if process and process.name in SERVERS]

    def _contains(self, pid: int) -> bool:
        return any(f"{self._group}/" in f"{line}/" for line in read(pid, "cgroup").splitlines())
