"""The phases of the day."""

import argparse
import collections
import itertools
import random
import threading
import time
from collections.abc import Callable, Iterator

from lib.large_installation.client import Client, execute, parse
from lib.large_installation.pooler import Pooler

LISTENERS, NOTIFICATIONS, CHURN_STEP_MINUTES = 500, 500, 5


def every(interval: float, seconds: float) -> Iterator[int]:
    start = time.monotonic()
    for step in itertools.count():
        time.sleep(max(0.0, start + step * interval - time.monotonic()))
        if time.monotonic() - start >= seconds:
            return
        yield step


class Day:
    def __init__(self, pooler: Pooler, options: argparse.Namespace) -> None:
        self.pooler, self.options = pooler, options
        self.clients: collections.deque[Client] = collections.deque()
        self.numbers, self.random = itertools.count(), random.Random(1)
        self.parses = b"".join(
            parse(f"S_{i}", f"SELECT id, note FROM items WHERE id = $1 + {i}") for i in range(options.statements)
        )

    def phases(self) -> Iterator[tuple[str, Callable[[], None]]]:
        yield "empty", self.rest
        yield "clients arrive", lambda: self.arrive(self.options.clients)
        if self.options.entries > 1:
            yield "catalogs load", self.load_catalogs
        yield "quiet", self.rest
        yield "all clients work", self.work_all
        yield "churn", lambda: self.churn(self.options.seconds)
        for minute in range(CHURN_STEP_MINUTES, self.options.churn_minutes + 1, CHURN_STEP_MINUTES):
            yield f"churn, minute {minute}", lambda: self.churn(CHURN_STEP_MINUTES * 60)
        yield "SHOW CLIENTS", lambda: self.administer("SHOW CLIENTS")
        yield "RELOAD", lambda: self.administer("RELOAD")
        yield "migrations", self.migrate
        yield "500 kB inserts", self.insert

        # PgBouncer has no LISTEN in transaction pooling, and neither pooler can hand over TLS 1.2.
        if self.pooler.is_dcp:
            yield "notifications", self.notify
        if self.pooler.is_dcp and self.options.tls != "1.2":
            yield "online restart", self.pooler.restart_online
        yield "clients leave", self.leave

    def rest(self) -> None:
        time.sleep(self.options.seconds)

    def arrive(self, count: int) -> None:
        for _ in range(count):
            self.clients.append(self.pooler.connect("app", next(self.numbers)))
            self.clients[-1].batch(self.parses)

    def load_catalogs(self) -> None:
        """Gives each further entry a client that stays, and whose first query makes dcp read the catalog."""
        self.residents = [self.pooler.connect(f"app{n}") for n in range(1, self.options.entries)]
        for client in self.residents:
            client.query("SELECT count(*) FROM items")
        self.rest()

    def work(self) -> None:
        names = [f"S_{self.random.randrange(self.options.statements)}" for _ in range(2)]
        self.random.choice(self.clients).batch(*map(execute, names))

    def time_work(self, end: threading.Event) -> list[float]:
        """Lets random clients work until the end, and returns their sorted waits in milliseconds."""
        waits: list[float] = []
        while not waits or not end.wait(0.01):
            start = time.monotonic()
            self.work()
            waits.append((time.monotonic() - start) * 1000)
        return sorted(waits)

    def work_all(self) -> None:
        """The next garbage collection has to visit every client that has worked, so this is its worst case."""
        for client in self.clients:
            client.batch(execute("S_0"))
        self.churn(2)

    def churn(self, seconds: float) -> None:
        for _ in every(1 / self.options.reconnects, seconds):
            self.clients.popleft().socket.close()
            self.arrive(1)
            for _ in range(3):
                self.work()

    def administer(self, command: str) -> None:
        console = self.pooler.connect("pgbouncer")
        for _ in every(2, self.options.seconds):
            console.query(command)
        console.socket.close()

    def migrate(self) -> None:
        for _ in every(1, self.options.seconds):
            self.clients[0].query("DROP TABLE IF EXISTS migrated; CREATE TABLE migrated (id serial)")
            self.work()

    def insert(self) -> None:
        rows = ", ".join(f"($1, 'a longer note, item {i}')" for i in range(15000))
        for _ in every(0.25, self.options.seconds):
            self.random.choice(self.clients).batch(parse("", f"INSERT INTO notes VALUES {rows}"), execute(""))

    def notify(self) -> None:
        sender, *listeners = itertools.islice(self.clients, LISTENERS + 1)
        for listener in listeners:
            listener.query("LISTEN changes")
        sender.query(f"SELECT pg_notify('changes', 'row ' || i) FROM generate_series(1, {NOTIFICATIONS}) i")
        for listener in listeners:
            listener.exchange(b"", f"row {NOTIFICATIONS}\0".encode())
            listener.query("UNLISTEN *")

    def leave(self) -> None:
        self.work()
        while self.clients:
            self.clients.pop().socket.close()
        self.rest()
