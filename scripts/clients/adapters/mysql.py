"""The client of MySQL and MariaDB, on PyMySQL. Of several addresses, it uses the first one whose server accepts writes."""

import math

import pymysql
from pymysql.constants import ER

from clients.client import Endpoint, StoreClient


class Store(StoreClient):
    def __init__(self, endpoint: Endpoint, timeout: float) -> None:
        *others, last = endpoint.address.split(",")
        for address in others:
            self._connect(address, endpoint, timeout)
            if self._read("SELECT @@read_only") == ["0"]:
                return
            self.close()
        self._connect(last, endpoint, timeout)

    def put(self, key: str, value: int) -> None:
        self._write("INSERT INTO registers VALUES (%s, %s) ON DUPLICATE KEY UPDATE value = %s", key, value, value)

    def get(self, key: str) -> int | None:
        values = self._read("SELECT value FROM registers WHERE name = %s", key)
        return int(values[0]) if values else None

    def delete(self, key: str) -> None:
        self._write("DELETE FROM registers WHERE name = %s", key)

    def append(self, key: str, value: int) -> None:
        self._write("INSERT INTO lists (name, value) VALUES (%s, %s)", key, value)

    def items(self, key: str) -> list[int]:
        return [int(value) for value in self._read("SELECT value FROM lists WHERE name = %s", key)]

    def lock(self, key: str, owner: str) -> bool:
        return self._write("INSERT IGNORE INTO locks VALUES (%s, %s)", key, owner)

    def unlock(self, key: str, owner: str) -> bool:
        return self._write("DELETE FROM locks WHERE name = %s AND owner = %s", key, owner)

    def identify(self) -> str:
        return self._read("SELECT CONCAT('MySQL ', @@version, ' (server ', @@server_id, ')')")[0]

    def close(self) -> None:
        self._connection.close()

    def _connect(self, address: str, endpoint: Endpoint, timeout: float) -> None:
        self._connection = pymysql.connect(
            host=address,
            port=endpoint.port,
            unix_socket=endpoint.socket(),
            database="shop",
            user="shop",
            password=endpoint.options["password"],
            autocommit=True,
            connect_timeout=math.ceil(timeout),
            read_timeout=timeout,
            write_timeout=timeout,
        )
        self._cursor = self._connection.cursor()

    def _read(self, query: str, *parameters: str) -> list[str]:
        self._cursor.execute(query, parameters)
        return [str(row[0]) for row in self._cursor.fetchall()]

    def _write(self, statement: str, *parameters: str | int) -> bool:
        """Returns whether a row was affected. InnoDB rolls the victim of a deadlock back, and expects it to try again."""
        while True:
            try:
                return bool(self._cursor.execute(statement, parameters))
            except pymysql.OperationalError as error:
                if error.args[0] != ER.LOCK_DEADLOCK:
                    raise
