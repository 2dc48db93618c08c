"""Holds a handover in a step, by holding a process or a file for which the daemon waits.

As cutover/hold_write.py does, this prints "armed", creates the marker file once the handover is held, and holds it until
standard input closes. The marker has the step that was observed then, and is empty if the handover got past the gate.
"""

import argparse
import json
import os
import select
import signal
import socket
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

from tests.Faults.hold_write import lease
from tests.Faults.handover.processes import Node, read, status
from tests.Faults.handover.tracing import SYSCALL, Tracee, freeze

T = TypeVar("T")


class Missed(Exception):
    """The handover has ended."""


class Gate:
    def __init__(self, folder: Path, data: Path, step: str) -> None:
        self._folder, self._node, self._step = folder, Node(folder, data), step
        self._state = folder / "var/lib/vmproxy/state/handovers.json"
        self._earlier = self._ask().get("id")
        self._checked = time.monotonic()
        self._previous = next(process.pid for process in self._node.holders() if not process.is_fork)
        self._seen = {self._previous}
        self._held: list[Tracee] = []

    def first_command(self) -> None:
        """A command on the host runs on, but the daemon does not see it exit."""
        self._hold(self._wait(self._new_command))

    def second_command(self) -> None:
        self._wait(self._new_command)
        self.first_command()

    def guest(self) -> None:
        """A new guest does not finish its boot. Nothing releases it, so it must be killed."""
        def find() -> int | None:
            return next((pid for pid in self._node.pids() if status(pid, "NSpid")[2:] == ["1"]), None)

        os.kill(self._wait(find), signal.SIGSTOP)

    def previous_server(self) -> None:
        """The previous server does not get the signal that stops it."""
        server = Tracee(self._previous)
        self._held = [server]
        # systemd sends SIGCONT too. That stops the main thread, and another thread may then take the first signal.
        while self._wait(server.poll) and not server.is_told_to_stop() and server.signal not in (0, signal.SIGCONT):
            server.resume()

    def next_server(self) -> None:
        """The next server hangs in its start."""
        def find() -> int | None:
            return next((one.pid for one in self._node.holders() if not one.is_fork and one.pid not in self._seen), None)

        server = self._wait(find)
        self._seen.add(server)
        self._held += freeze(server)

    def failed_server(self) -> None:
        """The next server hangs until the timeout, and then does not get the signal that stops it."""
        self.next_server()
        self._wait(self.is_told_to_stop)

    def restored_server(self) -> None:
        """The next server hangs until the timeout and stops. The one that replaces it hangs in its start."""
        self.failed_server()
        self.release()
        self.next_server()

    def rules(self) -> None:
        """The daemon's change of the kernel's rules does not return."""
        self._hold_rules(self._step)

    def write(self) -> None:
        """The daemon cannot store the end of the handover."""
        self._hold_rules("Release")
        lease(self._state.with_suffix(".json.new"))
        self.release()
        self._wait_for_write()

    def second_write(self) -> None:
        """The daemon stores the handover, but not that its pause begins. A restart prepares without waiting for anything."""
        spare = lease(self._state.with_suffix(".json.new"))
        self._wait_for_write()
        # After this write, the current file is the spare.
        lease(self._state)
        os.close(spare)
        self._wait_for_write()

    def observation(self) -> None:
        """Nothing is held: the step lasts for seconds."""
        self._wait(lambda: self._current_step() == self._step)

    def observe(self) -> str:
        """Names the step. The pause begins once that is stored, and is split by whether the previous server is there."""
        step = self._current_step() or ""
        if step == "Pause" and not json.loads(self._state.read_bytes())["handovers"][0]["hasPaused"]:
            return "Prepare"
        return step if step != "Pause" else "Stop" if self._node.has_data(self._previous) else "Start"

    def is_told_to_stop(self) -> bool:
        return any([one.poll() and one.is_told_to_stop() for one in self._held])

    def release(self) -> None:
        while self._held:
            self._held.pop().release()

    def _hold(self, pid: int) -> None:
        self._seen.add(pid)
        self._held.append(Tracee(pid))
        self._held[-1].interrupt()

    def _hold_rules(self, step: str) -> None:
        """Lets the daemon's nft processes make one system call at a time, until one is made in the step."""
        def stopped() -> list[Tracee]:
            if found := [one for one in self._held if one.poll() and one.is_stopped]:
                return found
            for pid in set(self._node.pids()) - self._seen:
                if "\0nft-server" in read(pid, "cmdline"):
                    self._hold(pid)
            return []

        while (found := self._wait(stopped)) and self._current_step() != step:
            for tracee in found:
                tracee.resume(SYSCALL)
            time.sleep(0.0002)

    def _wait_for_write(self) -> None:
        self._wait(lambda: signal.sigtimedwait([signal.SIGIO], 0))

    def _new_command(self) -> int | None:
        for pid in set(self._node.pids()) - self._seen:
            # The command's own fork has the same name for a moment.
            if read(pid, "comm") == "flock\n" and int("".join(status(pid, "PPid")) or 0) not in self._seen:
                self._seen.add(pid)
                if self._current_step() == self._step:
                    return pid
        return None

    def _wait(self, find: Callable[[], T | None]) -> T:
        while not (found := find()):
            if is_opened(0.002):
                sys.exit()
            if time.monotonic() > self._checked + 0.25:
                self._current_step()
        return found

    def _current_step(self) -> str | None:
        self._checked = time.monotonic()
        handover = self._ask()
        if handover.get("id") == self._earlier:
            return None
        if handover["state"] in ("Succeeded", "Failed"):
            raise Missed
        return handover.get("step")

    def _ask(self) -> dict[str, Any]:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(30)
            connection.connect(str(self._folder / "run/vmproxy/vmproxy.sock"))
            connection.sendall(b"GET /v1/handovers HTTP/1.0\r\n\r\n")
            return next(iter(json.loads(connection.makefile("rb").read().partition(b"\r\n\r\n")[2])), {})


def is_opened(timeout: float) -> bool:
    return bool(select.select([sys.stdin], [], [], timeout)[0])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("point", help="a method of Gate")
    parser.add_argument("step")
    for name in "node", "data", "marker":
        parser.add_argument(name, type=Path)
    arguments = parser.parse_args()
    os.nice(-20)
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
    gate = Gate(arguments.node, arguments.data, arguments.step)
    print("armed", flush=True)
    try:
        getattr(gate, arguments.point)()
        observed = gate.observe()
    except Missed:
        observed = ""
    partial = arguments.marker.with_suffix(".partial")
    partial.write_text(observed)
    partial.rename(arguments.marker)
    while not is_opened(0.01):
        # A server that hangs in its start still obeys a stop.
        if gate.is_told_to_stop() and arguments.point == "next_server":
            break
    gate.release()


if __name__ == "__main__":
    main()
