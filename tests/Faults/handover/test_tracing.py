import subprocess
import sys
import time
import unittest

from tests.Faults.handover.tracing import freeze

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
