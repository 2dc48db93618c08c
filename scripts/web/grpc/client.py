"""Users of the gRPC service, on grpcio: one for each kind of call."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from queue import SimpleQueue

import grpc

from web.client import HOST, TIMEOUT_SECONDS, Client, Endpoint, expect


@contextmanager
def expect_empty_item_error() -> Iterator[None]:
    try:
        yield
    except grpc.RpcError as error:
        expect((error.code(), error.details()), (grpc.StatusCode.INVALID_ARGUMENT, "“item” is empty"))
        expect(dict(error.trailing_metadata()).get("field-bin"), b"\x00item")
    else:
        raise ValueError("an empty item was accepted")


class GrpcClient(Client):
    def __init__(self, endpoint: Endpoint) -> None:
        super().__init__(endpoint)
        target = f"ipv4:{endpoint}"
        options = [("grpc.enable_retries", 0), ("grpc.enable_http_proxy", 0), ("grpc.default_authority", HOST)]
        if endpoint.certificate:
            credentials = grpc.ssl_channel_credentials(Path(endpoint.certificate).read_bytes())
            self.channel = grpc.secure_channel(target, credentials, options)
        else:
            self.channel = grpc.insecure_channel(target, options)


class Unary(GrpcClient):
    def order(self, item: str) -> str:
        place = self.channel.unary_unary("/Shop/Place")
        with expect_empty_item_error():
            place(b"", TIMEOUT_SECONDS)
        return str(place(item.encode(), TIMEOUT_SECONDS), "utf-8")


class ClientStream(GrpcClient):
    def order(self, item: str) -> str:
        parts = iter([item[:8].encode(), item[8:].encode()])
        return str(self.channel.stream_unary("/Shop/Upload")(parts, TIMEOUT_SECONDS), "utf-8")


class ServerStream(GrpcClient):
    def order(self, item: str) -> str:
        track = self.channel.unary_stream("/Shop/Track")
        rejected = track(b"", TIMEOUT_SECONDS)
        expect(next(rejected), b"received")
        with expect_empty_item_error():
            next(rejected)
        _, version = track(item.encode(), TIMEOUT_SECONDS)
        return str(version, "utf-8")


class BidirectionalStream(GrpcClient):
    """Waits for each response before it sends the next item, so it stalls if either direction is buffered."""

    is_stream = True

    def __init__(self, endpoint: Endpoint) -> None:
        super().__init__(endpoint)
        self._open()

    def order(self, item: str) -> str:
        self._items.put(item.encode())
        try:
            return str(next(self._responses), "utf-8")
        except (grpc.RpcError, StopIteration):
            self._items.put(None)
            self._open()
            raise

    def _open(self) -> None:
        self._items: SimpleQueue[bytes | None] = SimpleQueue()
        self._responses: Iterator[bytes] = self.channel.stream_stream("/Shop/PlaceEach")(iter(self._items.get, None))


CLIENTS = [Unary, ClientStream, ServerStream, BidirectionalStream]
