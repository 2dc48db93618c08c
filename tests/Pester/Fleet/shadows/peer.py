"""A server that responds with its name, and its clients. Usage:

peer.py serve NAME PORT...         on TCP and UDP
peer.py ask tcp|udp/HOST:PORT...   prints each response, or "refused" or "timeout"
peer.py send HOST PORT             sends datagrams until it is killed; prints a line for each
peer.py receive PORT               prints the first datagram
peer.py flood HOST PORT            opens connections and sends datagrams for 8 s; prints how many connections stayed open
"""
import selectors
import socket
import sys
import time


def serve(name, *ports):
    sockets = selectors.DefaultSelector()
    for port in map(int, ports):
        sockets.register(socket.create_server(("", port), backlog=2048), selectors.EVENT_READ, "listener")
        datagrams = socket.socket(type=socket.SOCK_DGRAM)
        datagrams.bind(("", port))
        sockets.register(datagrams, selectors.EVENT_READ, "datagrams")
    while True:
        for key, _ in sockets.select():
            try:
                if key.data == "listener":
                    sockets.register(key.fileobj.accept()[0], selectors.EVENT_READ, "connection")
                elif key.data == "datagrams":
                    key.fileobj.sendto(name.encode(), key.fileobj.recvfrom(2048)[1])
                elif key.fileobj.recv(2048):
                    key.fileobj.send(name.encode())
                else:
                    raise ConnectionResetError
            except OSError:
                if key.data == "connection":
                    sockets.unregister(key.fileobj).fileobj.close()


def ask(*targets):
    for target in targets:
        protocol, address = target.split("/")
        host, port = address.split(":")
        with socket.socket(type=socket.SOCK_STREAM if protocol == "tcp" else socket.SOCK_DGRAM) as client:
            client.settimeout(5)
            try:
                client.connect((host, int(port)))
                client.send(b"GET / HTTP/1.0\r\n\r\n")
                print(client.recv(2048).decode().splitlines()[0])
            except TimeoutError:
                print("timeout")
            except OSError:
                print("refused")


def send(host, port):
    datagrams = socket.socket(type=socket.SOCK_DGRAM)
    while True:
        datagrams.sendto(b"shadow", (host, int(port)))
        print(flush=True)
        time.sleep(0.02)


def receive(port):
    datagrams = socket.socket(type=socket.SOCK_DGRAM)
    datagrams.bind(("", int(port)))
    print(datagrams.recv(2048).decode())


def is_open(connection):
    try:
        connection.getpeername()
        return True
    except OSError:
        return False


def flood(host, port):
    connections = []
    datagrams = socket.socket(type=socket.SOCK_DGRAM)
    end = time.monotonic() + 8
    while time.monotonic() < end:
        if len(connections) < 3000:
            connections.append(socket.socket())
            connections[-1].setblocking(False)
            connections[-1].connect_ex((host, int(port)))
        datagrams.sendto(bytes(1000), (host, int(port)))
    print(sum(map(is_open, connections)))


{"serve": serve, "ask": ask, "send": send, "receive": receive, "flood": flood}[sys.argv[1]](*sys.argv[2:])
