"""Users of the gRPC service, on grpcio: one for each kind of call."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from queue import SimpleQueue

import grpc

from clients.client import HOST, Endpoint, OrderClient, expect


@contextmanager
def expect_empty_item_error() -> Iterator[None]:
    try:
        yield
    except grpc.RpcError as error:
        expect((error.code(), error.details()), (grpc.StatusCode.INVALID_ARGUMENT, "“item” is empty"))
        expect(dict(error.trailing_metadata()).get("field-bin"), b"\x00item")
    else:
        raise ValueError("an empty item was accepted")


class GrpcClient(OrderClient):
    def __init__(self, endpoint: Endpoint, timeout: float) -> None:
        super().__init__(endpoint, timeout)
        target = f"ipv4:{endpoint.address}:{endpoint.port}"
        options = [("grpc.enable_retries", 0), ("grpc.enable_http_proxy", 0), ("grpc.default_authority", HOST)]
        if certificate := endpoint.options.get("certificate"):
            self.channel = grpc.secure_channel(target, grpc.ssl_channel_credentials(Path(certificate).read_bytes()), options)
        else:
            self.channel = grpc.insecure_channel(target, options)

    def close(self) -> None:
        self.channel.close()


class Unary(GrpcClient):
    def order(self, item: str) -> None:
        place = self.channel.unary_unary("/Shop/Place")
        with expect_empty_item_error():
            place(b"", self.timeout)
        self.server = place(item.encode(), self.timeout).decode()


class ClientStream(GrpcClient):
    def order(self, item: str) -> None:
        parts = iter([item[:1].encode(), item[1:].encode()])
        self.server = self.channel.stream_unary("/Shop/Upload")(parts, self.timeout).decode()


class ServerStream(GrpcClient):
    def order(self, item: str) -> None:
        track = self.channel.unary_stream("/Shop/Track")
        rejected = track(b"", self.timeout)
        expect(next(rejected), b"received")
        with expect_empty_item_error():
            next(rejected)
        _, version = track(item.encode(), self.timeout)
        self.server = version.decode()


class BidirectionalStream(GrpcClient):
    """Waits for each response before it sends the next item, so it stalls if either direction is buffered."""

    modes = ("stream",)

    def __init__(self, endpoint: Endpoint, timeout: float) -> None:
        super().__init__(endpoint, timeout)
        self._items: SimpleQueue[bytes | None] = SimpleQueue()
        self._responses: Iterator[bytes] = self.channel.stream_stream("/Shop/PlaceEach")(iter(self._items.get, None))

    def order(self, item: str) -> None:
        self._items.put(item.encode())
        self.server = next(self._responses).decode()

    def close(self) -> None:
        self._items.put(None)
        super().close()
