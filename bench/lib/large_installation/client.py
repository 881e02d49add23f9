"""A minimal blocking client. A driver would need more memory and CPU for 10,000 connections than the pooler does."""

import base64
import functools
import hashlib
import hmac
import os
import socket
import ssl
import struct

USER, PASSWORD = "postgres", "a large installation"
SSL_REQUEST, PROTOCOL_VERSION = 80877103, 196608
READY = b"Z\0\0\0\5I"


def message(kind: bytes, body: bytes = b"") -> bytes:
    return kind + struct.pack("!i", len(body) + 4) + body


def parse(name: str, sql: str) -> bytes:
    return message(b"P", f"{name}\0{sql}\0\0\0".encode())


def bind(name: str) -> bytes:
    """Binds a statement whose only parameter is 1."""
    return message(b"B", f"\0{name}\0".encode() + struct.pack("!hhich", 0, 1, 1, b"1", 0))


def execute(name: str) -> bytes:
    return bind(name) + message(b"E", bytes(5))


@functools.cache
def derive_key(purpose: bytes, salt: bytes, iterations: int) -> bytes:
    return hmac.digest(hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), salt, iterations), purpose, "sha256")


def scram_secret() -> str:
    salt, iterations = os.urandom(16), 4096
    stored_key = hashlib.sha256(derive_key(b"Client Key", salt, iterations)).digest()
    parts = [
        base64.b64encode(part).decode() for part in (salt, stored_key, derive_key(b"Server Key", salt, iterations))
    ]
    return f"SCRAM-SHA-256${iterations}:{parts[0]}${parts[1]}:{parts[2]}"


class Client:
    """Logs in with TLS and SCRAM if it has a TLS context, and otherwise with neither."""

    def __init__(self, port: int, database: str, tls: ssl.SSLContext | None, number: int = 0) -> None:
        # Clients use several source addresses, because each has only 28,000 ports.
        self.socket = socket.create_connection(("127.0.0.1", port), 120, (f"127.0.0.{1 + number % 200}", 0))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        request = message(b"", struct.pack("!i", PROTOCOL_VERSION) + f"user\0{USER}\0database\0{database}\0\0".encode())
        if tls:
            self.exchange(struct.pack("!ii", 8, SSL_REQUEST), b"S")
            self.socket = tls.wrap_socket(self.socket, server_hostname="localhost")
            self.exchange(request, b"SCRAM-SHA-256\0\0")
            request = self.begin_scram()
        self.exchange(request)

    def begin_scram(self) -> bytes:
        """Returns the last message of the login."""
        first = b"n=,r=" + base64.b64encode(os.urandom(18))
        request = message(b"p", b"SCRAM-SHA-256\0" + struct.pack("!i", len(first) + 3) + b"n,," + first)
        challenge = self.exchange(request, b",i=4096")[9:]
        nonce, salt, iterations = (field[2:] for field in challenge.split(b","))
        key, final = derive_key(b"Client Key", base64.b64decode(salt), int(iterations)), b"c=biws,r=" + nonce
        signature = hmac.digest(hashlib.sha256(key).digest(), b",".join([first, challenge, final]), "sha256")
        return message(
            b"p", final + b",p=" + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True)))
        )

    def exchange(self, request: bytes, end: bytes = READY) -> bytes:
        self.socket.sendall(request)
        response = bytearray()
        while not response.endswith(end):
            if not (part := self.socket.recv(1 << 16)):
                raise ConnectionError(f"the pooler has disconnected: {bytes(response[-300:])!r}")
            response += part
        if (start := response.find(b"SERROR\0")) >= 0:
            raise ConnectionError(f"a request has failed: {bytes(response[start : start + 300])!r}")
        return bytes(response)

    def query(self, sql: str) -> bytes:
        return self.exchange(message(b"Q", sql.encode() + b"\0"))

    def batch(self, *messages: bytes) -> None:
        self.exchange(b"".join(messages) + message(b"S"))
