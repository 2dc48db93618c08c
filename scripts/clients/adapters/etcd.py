"""The etcd client, on python-etcd3. All reads are linearizable."""

import uuid

import etcd3

from clients.client import Endpoint, StoreClient

# Granted once with the sample data, so every lock depends on a lease that has survived all switches.
LEASE = 0x1EA5E

# By default, gRPC shares connections between clients and retries requests.
CHANNEL_OPTIONS = [("grpc.use_local_subchannel_pool", 1), ("grpc.enable_retries", 0), ("grpc.enable_http_proxy", 0)]


def tls_files(folder: str) -> dict[str, str]:
    """The client's arguments for a folder from make-certificates.sh. Without one, it uses no TLS."""
    return {"ca_cert": f"{folder}/ca.crt", "cert_cert": f"{folder}/root.crt", "cert_key": f"{folder}/root.key"} if folder else {}


class Store(StoreClient):
    def __init__(self, endpoint: Endpoint, timeout: float) -> None:
        # Despite its name, this is gRPC's connect timeout. The default of 20 seconds may end before a pause does.
        options = [*CHANNEL_OPTIONS, ("grpc.min_reconnect_backoff_ms", int(1000 * timeout))]
        tls = tls_files(endpoint.options.get("certificates", ""))
        self._etcd = etcd3.client(endpoint.address, endpoint.port, timeout=timeout, grpc_options=options, **tls)

    def put(self, key: str, value: int) -> None:
        self.revision = self._etcd.put(key, str(value)).header.revision

    def get(self, key: str) -> int | None:
        response = self._etcd.get_response(key)
        self.revision = response.header.revision
        return int(response.kvs[0].value) if response.kvs else None

    def delete(self, key: str) -> None:
        self.revision = self._etcd.delete(key, return_response=True).header.revision

    def append(self, key: str, value: int) -> None:
        self.put(f"{key}/{uuid.uuid4().hex}", value)

    def items(self, key: str) -> list[int]:
        # A key's version counts its writes, so a write that was applied twice appears twice.
        return [int(value) for value, metadata in self._etcd.get_prefix(f"{key}/") for _ in range(metadata.version)]

    def lock(self, key: str, owner: str) -> bool:
        return bool(self._etcd.put_if_not_exists(key, owner, LEASE))

    def unlock(self, key: str, owner: str) -> bool:
        steps = self._etcd.transactions
        released, _ = self._etcd.transaction([steps.value(key) == owner], [steps.delete(key)], [])
        return bool(released)

    def identify(self) -> str:
        status = self._etcd.maintenancestub.Status(etcd3.etcdrpc.StatusRequest(), self._etcd.timeout)
        return f"etcd {status.version} ({status.header.cluster_id:x})"

    def close(self) -> None:
        self._etcd.close()
