import os
import subprocess
import sys
import time
import unittest
from unittest import mock

from tests.Faults.handover.tracing import Tracee, freeze

SERVER = """
import signal, threading, time
signal.signal(signal.SIGTERM, lambda *_: exit())
threading.Thread(target=time.sleep, args=[60], daemon=True).start()
print(flush=True)
while True: time.sleep(0.01)
"""


class FreezeTests(unittest.TestCase):
    def test_no_thread_takes_the_stop_signal(self) -> None:
        with subprocess.Popen([sys.executable, "-c", SERVER], stdout=subprocess.PIPE) as server:
            assert server.stdout
            server.stdout.readline()
            threads = freeze(server.pid)
            server.terminate()
            # Gives a thread that still runs time to take the signal. A pass does not depend on this wait.
            time.sleep(0.2)
            is_seen = threads[0].is_told_to_stop()
            for thread in reversed(threads):
                thread.release()
            server.kill()
        self.assertTrue(is_seen)

    def test_thread_that_is_killed_during_its_release_is_collected(self) -> None:
        with subprocess.Popen([sys.executable, "-c", SERVER], stdout=subprocess.PIPE) as server:
            assert server.stdout
            server.stdout.readline()
            main, other = freeze(server.pid)

            def resume(request: int) -> bool:
                """As when a thread that was released before takes a fatal signal."""
                server.kill()
                return Tracee.resume(other, request)

            with mock.patch.object(other, "resume", resume):
                other.release()
            is_collected = not os.path.exists(f"/proc/{server.pid}/task/{other.pid}")
            # Otherwise, a failure would hang.
            other.interrupt()
            main.release()
        self.assertTrue(is_collected)
