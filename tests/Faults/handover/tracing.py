"""Holds a process with ptrace(2). Unlike after SIGSTOP, its parent notices nothing, and systemd's SIGCONT does not wake it."""

import ctypes
import glob
import os
import signal
import time

from tests.Faults.handover.processes import status

CONT, DETACH, SYSCALL, SEIZE, INTERRUPT = 7, 17, 24, 0x4206, 0x4207
TRACESYSGOOD = 1
WALL = 0x40000000
STOP_SIGNALS = (signal.SIGTERM, signal.SIGINT, signal.SIGQUIT)

_libc = ctypes.CDLL(None)


class Tracee:
    """A process that stops at each signal. It is released when this program exits."""

    def __init__(self, pid: int) -> None:
        self.pid = pid
        self.is_stopped = False
        # What it was about to receive when it stopped.
        self.signal = 0
        self.has_exited = not self._request(SEIZE, TRACESYSGOOD)

    def poll(self) -> bool:
        """Returns whether it is stopped or has exited. The parent of a killed tracee learns of the death only after this."""
        if not self.has_exited:
            changed, result = os.waitpid(self.pid, os.WNOHANG | WALL)
            if changed:
                self.is_stopped = os.WIFSTOPPED(result)
                self.has_exited = not self.is_stopped
                is_signal = self.is_stopped and not result >> 16 and not os.WSTOPSIG(result) & 0x80
                self.signal = os.WSTOPSIG(result) if is_signal else 0
        return self.is_stopped or self.has_exited

    def interrupt(self) -> None:
        self._request(INTERRUPT)
        while not self.poll():
            time.sleep(0.001)

    def resume(self, request: int = CONT) -> bool:
        """Returns false if it was killed meanwhile."""
        is_resumed = self._request(request, self.signal)
        self.is_stopped, self.signal = False, 0
        return is_resumed

    def release(self) -> None:
        if not self.poll():
            self.interrupt()
        # A killed thread stays traced, and its process does not end until it is collected here.
        if not self.resume(DETACH):
            self.interrupt()

    def is_told_to_stop(self) -> bool:
        pending = int("".join(status(self.pid, "ShdPnd")) or "0", 16)
        return self.has_exited or any(self.signal == one or pending >> (one - 1) & 1 for one in STOP_SIGNALS)

    def _request(self, request: int, data: int = 0) -> bool:
        return bool(_libc.ptrace(request, self.pid, None, ctypes.c_void_p(data)) == 0)


def freeze(pid: int) -> list[Tracee]:
    """Stops all threads, the main one first. One that ran on would take the process's signals before they are seen."""
    threads = [Tracee(pid)]
    threads[0].interrupt()
    # A thread that still runs may create another.
    while running := {int(os.path.basename(path)) for path in glob.glob(f"/proc/{pid}/task/*")} - {one.pid for one in threads}:
        for thread in running:
            threads.append(Tracee(thread))
            threads[-1].interrupt()
    return threads
