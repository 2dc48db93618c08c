"""Opens many connections to a paused Redis, and fails unless all of them wait and are then served.

Each line on standard input starts a step: create the sockets, connect them, and complete a PING on each.
"""

import argparse
import errno
import resource
import selectors
import socket
import struct
import time

# Includes the first SYN retransmission, which may need memory too.
HOLD_SECONDS = 2
TIMEOUT_SECONDS = 60


def exchange(selector: selectors.BaseSelector, seconds: float) -> int:
    """Sends PING on each socket once it is connected, and closes it after the response. Returns how many were served."""
    served = 0
    deadline = time.monotonic() + seconds
    while selector.get_map() and (left := deadline - time.monotonic()) > 0:
        for key, _ in selector.select(left):
            connection: socket.socket = key.data
            if error := connection.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
                raise SystemExit(f"The connection from port {connection.getsockname()[1]} failed: {errno.errorcode[error]}.")
            if key.events == selectors.EVENT_WRITE:
                connection.sendall(b"PING\r\n")
                selector.modify(connection, selectors.EVENT_READ, connection)
                continue
            if (response := connection.recv(100)) != b"+PONG\r\n":
                raise SystemExit(f"After {served} connections, one got {response!r}.")
            selector.unregister(connection)
            # Sockets in TIME_WAIT would use up the local ports within a few rounds.
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            connection.close()
            served += 1
    return served


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("address")
    parser.add_argument("port", type=int)
    parser.add_argument("count", type=int)
    arguments = parser.parse_args()
    _, limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))

    input()
    selector = selectors.DefaultSelector()
    connections = [socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK) for _ in range(arguments.count)]
    for connection in connections:
        selector.register(connection, selectors.EVENT_WRITE, connection)
    print("created", flush=True)

    input()
    for connection in connections:
        if (status := connection.connect_ex((arguments.address, arguments.port))) not in (0, errno.EINPROGRESS):
            raise SystemExit(f"Cannot connect: {errno.errorcode[status]}.")
    if early := exchange(selector, HOLD_SECONDS):
        raise SystemExit(f"{early} connections were served during the pause.")
    print("held", flush=True)

    input()
    start = time.monotonic()
    if (served := exchange(selector, TIMEOUT_SECONDS)) != arguments.count:
        raise SystemExit(f"Only {served} of {arguments.count} connections were served in {TIMEOUT_SECONDS} s.")
    print(1000 * (time.monotonic() - start), flush=True)


if __name__ == "__main__":
    main()
