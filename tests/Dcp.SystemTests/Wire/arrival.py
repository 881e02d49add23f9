"""Prints the messages that arrive while a statement still runs, and how a connection ends.

Arguments: the port to test, the database's own port, the database, the user, and off, TLSv1_2 or TLSv1_3.
Unlike .NET's SslStream, Python's TLS shows each record, and tells close_notify from the socket's end.
"""

import socket
import ssl
import sys

PORT, DIRECT_PORT, DATABASE, USER, TLS = sys.argv[1:]
SSL_REQUEST, CANCEL_REQUEST = (80877103).to_bytes(4), (80877102).to_bytes(4)


def frame(kind: str, body: bytes = b"") -> bytes:
    return kind.encode() + (len(body) + 4).to_bytes(4) + body


def query(sql: str) -> bytes:
    return frame("Q", f"{sql}\0".encode())


def parse(name: str, sql: str) -> bytes:
    return frame("P", f"{name}\0{sql}\0\0\0".encode())


def execute(name: str) -> bytes:
    return frame("B", f"\0{name}\0".encode() + bytes(6)) + frame("E", bytes(5))


SYNC, FLUSH, TERMINATE = frame("S"), frame("H"), frame("X")


class Client:
    def __init__(self, port: str = PORT) -> None:
        self.socket, self.input, self.key = socket.create_connection(("127.0.0.1", int(port)), 30), b"", b""
        if TLS != "off":
            self.socket.sendall(frame("", SSL_REQUEST))
            assert self.socket.recv(1) == b"S"
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            context.maximum_version = ssl.TLSVersion[TLS]
            context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
            self.socket = context.wrap_socket(self.socket, suppress_ragged_eofs=False)

    def log_in(self) -> "Client":
        self.exchange(frame("", f"\0\3\0\0user\0{USER}\0database\0{DATABASE}\0\0".encode()))
        return self

    def exchange(self, request: bytes, last: str = "Z") -> str:
        """Returns the types of the messages up to this one, or up to the end."""
        self.socket.sendall(request)
        kinds: list[str] = []
        while last not in kinds[-1:]:
            if not (header := self.read(5)):
                return "".join(kinds) + " end"
            kind, body = chr(header[0]), self.read(int.from_bytes(header[1:]) - 4)
            if kind == "K":
                self.key = body
            kinds.append(kind + (body.split(b"\0C")[1][:5].decode() if kind == "E" else ""))
        return "".join(kinds)

    def read(self, length: int) -> bytes:
        while len(self.input) < length and (received := self.socket.recv(65536)):
            assert TLS == "off" or len(received) <= 8192, f"a record of {len(received)} bytes"
            self.input += received
        result, self.input = self.input[:length], self.input[length:]
        return result


def print_early_messages() -> None:
    """Each request stops in wait(), until its first messages have arrived."""
    rows = "SELECT repeat('x', 1000), CASE WHEN n = 12 THEN wait() END FROM generate_series(1, 12) n"
    statements = [
        ("SELECT notice_and_wait()", "N"),
        ("SELECT set_config('app.tenant', '7', false), notice_and_wait()", "N"),
        ("DO 'BEGIN PERFORM notice_and_wait(); END'", "N"),
        (rows, "D"),
        (f"COPY ({rows}) TO STDOUT", "d"),
    ]
    requests = [
        ("flush", parse("", "SELECT 1") + execute("") + FLUSH + parse("", "SELECT wait()") + execute("") + SYNC, "C"),
        ("pipeline", query("SELECT 1") + query("SELECT wait()"), "Z"),
    ]
    for number, (sql, early) in enumerate(statements):
        requests += [(f"simple {sql}", query(sql), early)]
        for name in "", f"first{number}", f"again{number}":
            requests += [(f"parse '{name}' {sql}", parse(name, sql) + execute(name) + SYNC, early)]
        requests += [(f"bind {sql}", execute(f"first{number}") + SYNC, early)]

    holder = Client(DIRECT_PORT).log_in()
    for first in "SELECT 1", "SET work_mem = '9MB'", "BEGIN":
        client = Client().log_in()
        for title, request, early in requests:
            print(f"after {first}: {title}:", end=" ", flush=True)
            holder.exchange(query("BEGIN; LOCK gate"))
            client.exchange(query(first))
            before = client.exchange(request, early)
            holder.exchange(query("COMMIT"))
            print(before, client.exchange(b""))
            client.exchange(query("ROLLBACK"))
        client.socket.close()


def print_ends() -> None:
    stop = "pg_terminate_backend(pg_backend_pid())"
    for request in (
        TERMINATE,
        frame("!"),
        query(f"SELECT {stop}, pg_sleep(30)"),
        query(f"DO $$ BEGIN RAISE NOTICE 'last'; PERFORM {stop}, pg_sleep(30); END $$"),
        query(f"SELECT repeat('x', 5000) FROM generate_series(1, 400); SELECT {stop}, pg_sleep(30)"),
        query("BEGIN; SET LOCAL idle_in_transaction_session_timeout = 1"),
    ):
        print(request, Client().log_in().exchange(request, last=""))
    client = Client().log_in()
    print("cancel request", Client().exchange(frame("", CANCEL_REQUEST + client.key)))
    if isinstance(client.socket, ssl.SSLSocket):
        print("close_notify", client.socket.unwrap().recv(1))


print_early_messages()
print_ends()
