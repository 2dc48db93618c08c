"""Takes orders by each kind of gRPC call. Messages are UTF-8 text, which needs no generated code."""

import os
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import grpc
import psycopg2


class Shop:
    def __init__(self) -> None:
        self._database = psycopg2.connect(user="shop", dbname="shop")
        self._database.autocommit = True

    def place(self, item: bytes, context: grpc.ServicerContext) -> bytes:
        if not item:
            context.set_trailing_metadata([("field-bin", b"\x00item")])
            context.abort(grpc.StatusCode.INVALID_ARGUMENT, "“item” is empty")
        with self._database.cursor() as cursor:
            cursor.execute("INSERT INTO orders (item) VALUES (%s)", [item.decode()])
        return os.environb[b"VM_VERSION"]

    def upload(self, parts: Iterator[bytes], context: grpc.ServicerContext) -> bytes:
        return self.place(b"".join(parts), context)

    def track(self, item: bytes, context: grpc.ServicerContext) -> Iterator[bytes]:
        yield b"received"
        version = self.place(item, context)
        time.sleep(0.5)
        yield version

    def place_each(self, items: Iterator[bytes], context: grpc.ServicerContext) -> Iterator[bytes]:
        return (self.place(item, context) for item in items)


def main() -> None:
    shop = Shop()
    methods = {
        "Place": grpc.unary_unary_rpc_method_handler(shop.place),
        "Upload": grpc.stream_unary_rpc_method_handler(shop.upload),
        "Track": grpc.unary_stream_rpc_method_handler(shop.track),
        "PlaceEach": grpc.stream_stream_rpc_method_handler(shop.place_each),
    }
    server = grpc.server(ThreadPoolExecutor(16), [grpc.method_handlers_generic_handler("Shop", methods)])
    server.add_insecure_port("0.0.0.0:8000")
    server.start()
    server.wait_for_termination()


if __name__ == "__main__":
    main()
