#!/usr/bin/python3
"""Writes over one connection until standard input closes, and prints the number of writes. Usage: write.py ADDRESS"""

import select
import socket
import sys

with socket.create_connection((sys.argv[1], 7300), timeout=30) as connection, connection.makefile("rb") as responses:
    writes = 0
    while writes < 100 or not select.select([sys.stdin], [], [], 0.02)[0]:
        connection.sendall(b"entry\n")
        if responses.readline() != b"entry\n":
            sys.exit(f"The write after {writes} failed.")
        writes += 1
        if writes == 100:
            print("started", flush=True)
print(writes)
