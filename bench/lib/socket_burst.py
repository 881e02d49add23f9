"""socket_burst.py HOST CLIENTS PID: fills the sockets of waiting clients, and prints the memory of that dcp's cgroup.

dcp is stopped while the requests arrive, as under a CPU limit. It must trust the user app, and have a pool of 20.
"""

import contextlib
import os
import signal
import socket
import struct
import sys
import time
from pathlib import Path

POOL_SIZE = 20
PARAMETER = b"x" * 256 * 1024


def message(tag: bytes, body: bytes) -> bytes:
    return tag + struct.pack("!i", len(body) + 4) + body


def exchange(client: socket.socket, request: bytes) -> None:
    client.sendall(request)
    response = b""
    while response[-6:-1] != b"Z\0\0\0\5":
        if not (data := client.recv(4096)):
            sys.exit(f"dcp has closed the connection: {response!r}")
        response += data


def connect(host: str) -> socket.socket:
    client = socket.create_connection((host, 6432))
    client.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, len(PARAMETER))
    exchange(client, message(b"", struct.pack("!i", 196608) + b"user\0app\0\0"))
    return client


def print_memory(moment: str, group: Path) -> None:
    time.sleep(3)
    statistics = dict(line.split() for line in (group / "memory.stat").read_text().splitlines())
    print(f"{moment}: {int(statistics['sock']) >> 20} MB in sockets, {int(statistics['anon']) >> 20} MB in the process")


def main(host: str, count: int, pid: int) -> None:
    group = Path("/sys/fs/cgroup" + Path(f"/proc/{pid}/cgroup").read_text().strip().removeprefix("0::"))
    request = message(b"P", b"\0SELECT length($1::text)\0\0\0")
    request += message(b"B", b"\0\0\0\0\0\1" + struct.pack("!i", len(PARAMETER)) + PARAMETER + b"\0\0")
    clients = [connect(host) for _ in range(count)]
    for client in clients[:POOL_SIZE]:
        exchange(client, message(b"Q", b"BEGIN; SELECT 1\0"))
    os.kill(pid, signal.SIGSTOP)
    for client in clients[POOL_SIZE:]:
        with contextlib.suppress(BlockingIOError):
            client.send(request, socket.MSG_DONTWAIT)
    print_memory("before dcp runs", group)
    os.kill(pid, signal.SIGCONT)
    exchange(clients[0], message(b"Q", b"SELECT 1\0"))
    print_memory("afterward", group)


main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]))
