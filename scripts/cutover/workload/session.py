"""Sends requests to one endpoint and records their outcomes."""

import time
from dataclasses import dataclass, field

from cutover.history import Action, Mode, Operation
from cutover.workload.client import Client, Connect, Endpoint
from cutover.workload.recorder import Recorder


@dataclass
class Session:
    name: str
    mode: Mode
    endpoint: Endpoint
    connect: Connect
    timeout: float
    recorder: Recorder
    _client: Client | None = field(default=None, init=False)

    def request(self, action: Action, key: str = "", value: int | None = None) -> Operation:
        """Sends a request once. Its recorded time includes connecting."""
        operation = Operation(self.name, self.mode, self.endpoint.store, action, key, time.monotonic(), 0, value)
        try:
            if self._client is None:
                self._client = self.connect(self.endpoint, self.timeout)
            _send(self._client, operation)
        except Exception as error:  # Each library has its own exception types. The checker judges the errors.
            operation.error = " ".join(f"{type(error).__name__}: {error}".split())
        operation.end = time.monotonic()
        self.recorder.record(operation)
        if self.mode == "fresh" or not operation.acknowledged:
            self.close()
        return operation

    def close(self) -> None:
        if self._client is not None:
            self._client.close()
            self._client = None


def _send(client: Client, operation: Operation) -> None:
    client.revision = None
    match operation.action, operation.value:
        case "put", int(value):
            client.put(operation.key, value)
        case "append", int(value):
            client.append(operation.key, value)
        case "get", _:
            operation.value = client.get(operation.key)
        case "delete", _:
            client.delete(operation.key)
        case "items", _:
            operation.items = client.items(operation.key)
        case "lock", _:
            operation.held = client.lock(operation.key, operation.client)
        case "unlock", _:
            operation.held = client.unlock(operation.key, operation.client)
        case "identify", _:
            operation.server = client.identify()
        case _:
            raise ValueError(f"{operation.action} needs a value")
    operation.revision = client.revision
