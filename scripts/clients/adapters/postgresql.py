"""The PostgreSQL client, on psycopg2. Each request is one transaction of an ordinary role."""

import math
import os
import tempfile

import psycopg2

from clients.client import Endpoint, StoreClient


class Store(StoreClient):
    def __init__(self, endpoint: Endpoint, timeout: float) -> None:
        socket = endpoint.socket()
        if socket is None:
            self._connect(endpoint.address, endpoint, timeout)
            return
        # libpq takes a folder, and expects this name in it.
        with tempfile.TemporaryDirectory() as folder:
            os.symlink(socket, f"{folder}/.s.PGSQL.{endpoint.port}")
            self._connect(folder, endpoint, timeout)

    def _connect(self, host: str, endpoint: Endpoint, timeout: float) -> None:
        self._connection = psycopg2.connect(
            host=host,
            port=endpoint.port,
            dbname="shop",
            user="shop",
            password=endpoint.options["password"],
            # With "prefer", libpq would silently connect a second time after some failures.
            sslmode=endpoint.options.get("sslmode", "disable"),
            target_session_attrs=endpoint.options.get("target_session_attrs", "any"),
            gssencmode="disable",
            connect_timeout=math.ceil(timeout),
            # libpq has no request timeout. These detect a node that has lost power.
            tcp_user_timeout=math.ceil(timeout * 1000),
            keepalives_idle=1,
            keepalives_interval=1,
        )
        self._connection.autocommit = True
        self._cursor = self._connection.cursor()

    def put(self, key: str, value: int) -> None:
        self._write("INSERT INTO registers VALUES (%s, %s) ON CONFLICT (key) DO UPDATE SET value = excluded.value", key, value)

    def get(self, key: str) -> int | None:
        values = self._read("SELECT value FROM registers WHERE key = %s", key)
        return int(values[0]) if values else None

    def delete(self, key: str) -> None:
        self._write("DELETE FROM registers WHERE key = %s", key)

    def append(self, key: str, value: int) -> None:
        self._write("INSERT INTO lists (key, value) VALUES (%s, %s)", key, value)

    def items(self, key: str) -> list[int]:
        return [int(value) for value in self._read("SELECT value FROM lists WHERE key = %s", key)]

    def lock(self, key: str, owner: str) -> bool:
        return self._write("INSERT INTO locks VALUES (%s, %s) ON CONFLICT DO NOTHING", key, owner)

    def unlock(self, key: str, owner: str) -> bool:
        return self._write("DELETE FROM locks WHERE key = %s AND owner = %s", key, owner)

    def identify(self) -> str:
        version, release = self._read("SELECT unnest(ARRAY[current_setting('server_version'), current_setting('cluster_name')])")
        return f"PostgreSQL {version.split()[0]} ({release})"

    def close(self) -> None:
        self._connection.close()

    def _read(self, query: str, *parameters: str) -> list[str]:
        self._cursor.execute(query, parameters)
        return [str(row[0]) for row in self._cursor]

    def _write(self, statement: str, *parameters: str | int) -> bool:
        """Returns whether a row was affected."""
        self._cursor.execute(statement, parameters)
        return bool(self._cursor.rowcount)
