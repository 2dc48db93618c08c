"""Sends requests to one endpoint and records their outcomes."""

import time
from dataclasses import dataclass, field

from clients.history import Action, Mode, Operation
from clients.client import Client, Endpoint, OrderClient, StoreClient
from clients.workload.namespaces import entered
from clients.workload.recorder import Recorder


@dataclass
class Session:
    name: str
    mode: Mode
    endpoint: Endpoint
    adapter: type[Client]
    timeout: float
    recorder: Recorder
    _client: Client | None = field(default=None, init=False)

    def request(self, action: Action, key: str = "", value: int | None = None) -> Operation:
        """Sends a request once. Its recorded time includes connecting."""
        operation = Operation(self.name, self.mode, self.endpoint.store, action, key, time.monotonic(), 0, value)
        try:
            with entered(self.endpoint.namespace):
                if self._client is None:
                    self._client = self.adapter(self.endpoint, self.timeout)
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
            if not self._client.reopens:
                self._client = None


def _send(client: Client, operation: Operation) -> None:
    client.server = client.revision = client.response = None
    try:
        if isinstance(client, OrderClient):
            (client.order if operation.action == "order" else client.reread)(str(operation.value))
        else:
            assert isinstance(client, StoreClient)
            _send_to_store(client, operation)
    finally:
        operation.server, operation.revision, operation.response = client.server, client.revision, client.response


def _send_to_store(client: StoreClient, operation: Operation) -> None:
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
            client.server = client.identify()
        case _:
            raise ValueError(f"{operation.action} needs a value")
