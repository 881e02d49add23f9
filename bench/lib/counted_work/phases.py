"""The fixed work. All clients finish a round before the next begins, so a busy machine hardly changes the counts."""

import contextlib
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import psycopg

from .installation import MARK, POOL_SIZE, Connection, Installation, wait_until

CLIENTS, ROUNDS, IDLE_SECONDS = 4 * POOL_SIZE, 20, 10
READ, INSERT = "SELECT count(*) FROM orders", "INSERT INTO orders (amount) VALUES (1)"


def send(client: Connection, *statements: str) -> None:
    for sql in statements:
        client.execute(f"{sql} {MARK}")


class Work:
    """Each client is a tenant with its own search_path. A listener stays connected throughout."""

    def __init__(self, installation: Installation) -> None:
        self.installation = installation
        self.failures: Counter[str] = Counter()

    def repeat(self, request: Callable[[int, Connection], object], rounds: int = ROUNDS) -> None:
        with ThreadPoolExecutor(CLIENTS) as threads:
            for _ in range(rounds):
                requests = [threads.submit(request, *tenant) for tenant in enumerate(self.clients)]
                self.failures.update(str(error) for each in requests if (error := each.exception()))

    def run(self, *statements: str, rounds: int = ROUNDS) -> None:
        self.repeat(lambda _, client: send(client, *statements), rounds)

    def fill_pool(self) -> None:
        self.run("SELECT pg_sleep(0.2)", rounds=3)

    def start(self) -> None:
        self.installation.start_dcp()
        self.listener, *self.clients = (self.installation.connect() for _ in range(1 + CLIENTS))
        send(self.listener, "LISTEN orders")
        self.repeat(lambda tenant, client: send(client, f"SET search_path = t{tenant}"), rounds=1)
        self.fill_pool()

    def read_prepared(self) -> None:
        self.repeat(lambda _, client: client.pgconn.prepare(b"read", f"{READ} {MARK}".encode()), rounds=1)

        def execute(_: int, client: Connection) -> None:
            if error := client.pgconn.exec_prepared(b"read", []).error_message:
                raise psycopg.Error(error.decode())

        self.repeat(execute)

    def reset_sessions(self) -> None:
        self.repeat(lambda tenant, client: send(client, "DISCARD ALL", f"SET search_path = t{tenant}", READ))

    def reconnect(self) -> None:
        def visit(tenant: int, _: Connection) -> None:
            with self.installation.connect() as visitor:
                send(visitor, f"SELECT count(*) FROM t{tenant}.orders")

        self.repeat(visit, rounds=5)

    def roll_back(self) -> None:
        def divide_by_zero(_: int, client: Connection) -> None:
            with contextlib.suppress(psycopg.errors.DivisionByZero):
                send(client, "BEGIN", INSERT, "SELECT 1 / 0")
            send(client, "ROLLBACK")

        self.repeat(divide_by_zero, rounds=1)

    def migrate(self) -> None:
        with self.installation.connect() as migration:
            for tenant in range(CLIENTS, CLIENTS + 4):
                send(migration, "BEGIN", f"SET LOCAL search_path = t{tenant}", "ALTER TABLE orders ADD note text")
                send(migration, "CREATE INDEX ON orders (amount)", "CREATE TABLE items (id serial)")
                self.run(INSERT, READ, rounds=ROUNDS // 4)
                send(migration, "COMMIT")

    def reload(self) -> None:
        with self.installation.connect("pgbouncer") as console:
            console.execute("RELOAD")
        self.run(READ)

    def restart(self) -> None:
        self.installation.start_dcp("-R", ready="takeover: accepting clients")
        # Requests during the handover would race with it, and open a varying number of connections.
        with self.installation.connect("pgbouncer") as console:
            wait_until(lambda: len(console.execute("SHOW CLIENTS").fetchall()) > CLIENTS, "the clients' handover")
        time.sleep(2)
        self.fill_pool()
        self.run(INSERT)


# The order matters: dcp tracks sequence values from the first lastval on.
PHASES: dict[str, Callable[[Work], None]] = {
    "start": Work.start,
    "idle": lambda _: time.sleep(IDLE_SECONDS),
    "reads": lambda work: work.run(READ),
    "prepared reads": Work.read_prepared,
    "transactions": lambda work: work.run("BEGIN", INSERT, READ, "COMMIT"),
    "notifications": lambda work: work.run("NOTIFY orders"),
    "session resets": Work.reset_sessions,
    "reconnects": Work.reconnect,
    "lastval": lambda work: work.run("BEGIN", INSERT, "SELECT lastval()", "COMMIT"),
    "tracked inserts": lambda work: work.run(INSERT),
    "rollbacks": Work.roll_back,
    "reload": Work.reload,
    "migration": Work.migrate,
    "online restart": Work.restart,
}
