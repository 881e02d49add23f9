"""The PostgreSQL server, and the activity in its log."""

import re
import signal
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from typing import Self

from lib.suites import execute, run, start_postgres

ENTRY = re.compile(r"^\[app \d+\] (\w+):  (.*(?:\n\t.*)*)", re.MULTILINE)
STATEMENT = re.compile(r"(?:statement|execute [^:]*): (.*)", re.DOTALL)


def form_of(statement: str) -> frozenset[str]:
    """The words without literals and generated names. Order is ignored, because Perl lists columns at random."""
    return frozenset(re.findall(r"\b[a-z_]+\b", re.sub(r"'[^']*'", " ", statement.lower())))


@dataclass
class Activity:
    logins: int
    complaints: Counter[str]
    statements: list[str]


class Database:
    """Applications use the database app as its owner app, who is no superuser."""

    def __init__(self, directory: Path) -> None:
        self.directory, self.log = directory, directory / "postgres.log"
        logging = {"log_statement": "all", "log_connections": "on", "log_line_prefix": "[%u %p] "}
        self.server = start_postgres(str(directory), secure=True, jit="off", autovacuum="off", **logging)
        self.port: int = self.server.port
        execute(self.server, "postgres", "CREATE ROLE app LOGIN PASSWORD 'app'")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.server.stop(signal.SIGQUIT)

    def recreate(self) -> None:
        statements = [
            "DROP DATABASE IF EXISTS app (FORCE)",
            "CREATE DATABASE app OWNER app",
            "ALTER ROLE app RESET ALL",
        ]
        execute(self.server, "postgres", *statements)

    def query(self, sql: str) -> list[list[str]]:
        output = run(["psql", "-XAt", f"postgresql://postgres@127.0.0.1:{self.port}/app", "-c", sql])
        return [line.split("|") for line in output.splitlines()]

    def log_position(self) -> int:
        return self.log.stat().st_size

    def activity_since(self, position: int) -> Activity:
        with self.log.open("rb") as log:
            log.seek(position)
            entries = ENTRY.findall(log.read().decode(errors="replace"))
        return Activity(
            sum(text.startswith("connection authorized") for _, text in entries),
            Counter(text for level, text in entries if level in ("WARNING", "ERROR", "FATAL")),
            [match[1] for level, text in entries if level == "LOG" and (match := STATEMENT.match(text))],
        )
