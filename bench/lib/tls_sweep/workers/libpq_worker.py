"""The worker for libpq. Either libpq blocks, as in psql and PHP, or psycopg waits until the socket is readable."""

import hashlib
import itertools
import select
import sys
from collections import deque
from collections.abc import Iterator

import psycopg
from psycopg import pq


def read_blocking(connection: psycopg.Connection, command: str, argument: str) -> Iterator[bytes]:
    libpq = connection.pgconn
    if command == "notifications":
        for _ in range(int(argument)):
            while not (notification := libpq.notifies()):
                select.select([libpq.socket], [], [])
                libpq.consume_input()
            yield notification.extra
        return
    result = libpq.exec_(argument.encode())
    if command == "rows":
        yield from (result.get_value(row, 0) for row in range(result.ntuples))
    elif command == "error":
        yield result.error_field(pq.DiagnosticField.MESSAGE_PRIMARY)
    else:
        while line := libpq.get_copy_data(0)[1]:
            yield line
        while libpq.get_result():
            pass


def read_with_psycopg(connection: psycopg.Connection, command: str, argument: str) -> Iterator[bytes]:
    if command == "notifications":
        yield from (one.payload.encode() for one in itertools.islice(connection.notifies(), int(argument)))
    elif command == "rows":
        cursor = connection.execute(argument)
        yield from (text.encode() for (text,) in (cursor.fetchall() if cursor.description else ()))
    elif command == "error":
        try:
            connection.execute(argument)
        except psycopg.errors.RaiseException as error:
            yield error.diag.message_primary.encode()
    else:
        with connection.cursor().copy(argument) as lines:
            yield from lines


def main() -> None:
    read = read_blocking if sys.argv[1] == "blocking" else read_with_psycopg
    connections: deque[psycopg.Connection] = deque()
    print(f"psycopg {psycopg.__version__}, libpq {pq.version()}", flush=True)
    for line in sys.stdin:
        command, argument = line[:-1].split(" ", 1)
        data = b""
        if command == "connect":
            port, negotiation = argument.split()
            login = f"host=127.0.0.1 port={port} user=postgres sslmode=require"
            if negotiation == "direct":
                login += " sslnegotiation=direct"
            connections.append(psycopg.connect(login, autocommit=True))
        elif command == "close":
            connections.popleft().close()
        else:
            data = b"".join(read(connections[0], command, argument))
        print(hashlib.sha256(data).hexdigest(), flush=True)


if __name__ == "__main__":
    main()
