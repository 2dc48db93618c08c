"""Redis clients, on redis-py."""

import redis

from clients.client import Endpoint, OrderClient, StoreClient, expect

LOCK_SECONDS = 3600
UNLOCK = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0"


class Store(StoreClient):
    def __init__(self, endpoint: Endpoint, timeout: float) -> None:
        # The library's pool would replace a closed connection silently.
        self._server = redis.Redis(
            endpoint.address,
            endpoint.port,
            password=endpoint.options.get("password"),
            unix_socket_path=endpoint.socket(),
            socket_timeout=timeout,
            single_connection_client=True,
        )
        self._unlock = self._server.register_script(UNLOCK)

    def put(self, key: str, value: int) -> None:
        self._server.set(key, value)

    def get(self, key: str) -> int | None:
        value = self._server.get(key)
        return None if value is None else int(value)

    def delete(self, key: str) -> None:
        self._server.delete(key)

    def append(self, key: str, value: int) -> None:
        self._server.rpush(key, value)

    def items(self, key: str) -> list[int]:
        return [int(value) for value in self._server.lrange(key, 0, -1)]

    def lock(self, key: str, owner: str) -> bool:
        return bool(self._server.set(key, owner, nx=True, ex=LOCK_SECONDS))

    def unlock(self, key: str, owner: str) -> bool:
        return bool(self._unlock([key], [owner]))

    def identify(self) -> str:
        info = self._server.info()
        name = info.get("server_name", "redis")
        return f"{name} {info[name + '_version']} (maxmemory {info['maxmemory_human']})"

    def close(self) -> None:
        self._server.connection_pool.disconnect()


class SetMembers(Store, OrderClient):
    """Adds each order to the set 'written'."""

    modes = ("fresh", "keepalive")

    def order(self, item: str) -> None:
        expect(self._server.sadd("written", item), 1)
