"""A database with many tenants, and one dcp in front of it."""

import re
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, TypeAlias

import psycopg

from lib.suites import Server, execute, fail, free_port, start_postgres

Connection: TypeAlias = "psycopg.Connection[Any]"

SCHEMAS, POOL_SIZE = 1000, 4
# Each schema has the same functions of 2 kB.
FUNCTIONS = 20
BODY = "BEGIN " + "UPDATE orders SET amount = amount + coalesce(fee, 0) WHERE id = fee AND amount > 0; " * 24 + "END"
# Every statement of a client has this comment, so the others in the database's log are dcp's own.
MARK = "/* client */"
LOG_ENTRY = re.compile(r"^<(\S+) (\w{5})> (LOG|WARNING|ERROR|FATAL):  (.*(?:\n\t.*)*)", re.MULTILINE)
STATEMENT = re.compile(r"(?:statement|execute [^:]*): (.*)", re.DOTALL)


@dataclass
class Activity:
    """The entries in the database's log, by their text."""

    logins: Counter[str] = field(default_factory=Counter)
    statements: Counter[str] = field(default_factory=Counter)
    errors: Counter[str] = field(default_factory=Counter)


def wait_until(condition: Callable[[], object], subject: str) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            fail(f"timed out waiting for {subject}")
        time.sleep(0.1)


class Installation:
    """dcp knows the host by name and the user by a SCRAM secret. Its cap has room for the pool and one listener."""

    def __init__(self, program: str, directory: Path) -> None:
        self.program, self.directory, self.port, self.log_position = program, directory, free_port(), 0
        logging = {"log_statement": "all", "log_connections": "on", "log_line_prefix": "<%u %e> "}
        self.postgres = start_postgres(str(directory), ssl="off", jit="off", autovacuum="off", **logging)
        execute(self.postgres, "postgres", "CREATE ROLE app LOGIN PASSWORD 'app'", "CREATE DATABASE app OWNER app")
        with psycopg.connect(self.url("postgres", self.postgres.port, "app"), autocommit=True) as admin:
            for number in range(SCHEMAS):
                admin.execute(f"CREATE SCHEMA t{number} AUTHORIZATION app CREATE TABLE orders (id serial, amount int)")
                definition = f"(fee int) RETURNS void LANGUAGE plpgsql AS $${BODY}$$;"
                admin.execute("".join(f"CREATE FUNCTION t{number}.f{index}{definition}" for index in range(FUNCTIONS)))
            admin.execute("ANALYZE pg_class, pg_attribute, pg_depend, pg_attrdef, pg_sequence, pg_namespace, pg_proc")
            [(secret,)] = admin.execute("SELECT rolpassword FROM pg_authid WHERE rolname = 'app'")
        self.write_config(secret)
        self.read_activity()

    def write_config(self, secret: str) -> None:
        lines = [
            "[databases]",
            f"app = host=localhost port={self.postgres.port} target_session_attrs=read-write",
            "[pgbouncer]",
            "listen_addr = 127.0.0.1",
            f"listen_port = {self.port}",
            f"unix_socket_dir = {self.directory}",
            "auth_type = scram-sha-256",
            f"auth_file = {self.directory}/users",
            "admin_users = app",
            "pool_mode = transaction",
            f"default_pool_size = {POOL_SIZE}",
            f"max_db_connections = {POOL_SIZE + 1}",
            "query_wait_timeout = 30",
        ]
        (self.directory / "dcp.ini").write_text("".join(f"{line}\n" for line in lines))
        (self.directory / "users").write_text(f'"app" "{secret}"\n')

    def start_dcp(self, *options: str, ready: str = "process up") -> None:
        log = self.directory / f"dcp{''.join(options)}.log"
        Server([self.program, "serve", *options, f"{self.directory}/dcp.ini"], self.port, log)
        wait_until(lambda: ready in log.read_text(), f"{self.program} to start")

    @staticmethod
    def url(user: str, port: int, database: str) -> str:
        return f"postgresql://{user}:{user}@127.0.0.1:{port}/{database}?sslmode=disable"

    def connect(self, database: str = "app") -> Connection:
        return psycopg.connect(self.url("app", self.port, database), autocommit=True, prepare_threshold=None)

    def read_activity(self) -> Activity:
        """Returns the activity since the last call."""
        with (self.directory / "postgres.log").open() as log:
            log.seek(self.log_position)
            entries, self.log_position = LOG_ENTRY.findall(log.read()), log.tell()
        activity = Activity()
        for user, sqlstate, _, text in entries:
            # A broken connection has the level LOG, but an error's SQLSTATE.
            if sqlstate != "00000":
                activity.errors[text] += 1
            elif text.startswith("connection authorized"):
                activity.logins[user] += 1
            elif (statement := STATEMENT.match(text)) and MARK not in text:
                activity.statements[re.sub(r"\d+", "N", " ".join(statement[1].split()))] += 1
        return activity
