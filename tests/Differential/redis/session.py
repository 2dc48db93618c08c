"""The requests of tests/ServerCases.Tests/Redis/PythonClient.cs.

Each line of input has the path of a guest's network namespace, and the words of a request. It gets one line of JSON.
"""

import ctypes
import gc
import json
import sys
import traceback
from collections.abc import Callable

CLONE_NEWNET = 0x40000000
LOCAL_SERVER = "redis://127.0.0.1"


def enter_network(path: str) -> None:
    """Applies to the new connections of this thread, and of the threads that it starts."""
    with open(path, "rb") as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), f"Cannot enter {path}")


def serve(handle: Callable[[list[str]], object]) -> None:
    # Keeps the imported modules out of the collections below.
    gc.freeze()
    for line in sys.stdin:
        namespace, *words = line.split()
        try:
            enter_network(namespace)
            response = {"result": handle(words)}
        except Exception:
            response = {"error": traceback.format_exc()}
        # Closes the request's connections.
        gc.collect()
        print(json.dumps(response), flush=True)
