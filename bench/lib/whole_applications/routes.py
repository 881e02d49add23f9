"""The ways from an application to the database."""

import re
import time
from collections.abc import Mapping
from pathlib import Path
from typing import ClassVar

from lib.suites import tls_settings

from .database import Database
from .sandbox import TIMEOUT, Sandbox, wait_until

POOLER_PORT, POOL_SIZE = 6432, 4
# A slow pool is listed for a few seconds after its load has ended.
SETTLE_SECONDS = 15
EXIT_PROBLEMS = 4


class Route:
    """A direct connection."""

    def __init__(self, program: str, directory: Path, database: Database, settings: Mapping[str, str]) -> None:
        self.program, self.directory, self.database, self.settings = program, directory, database, settings

    def start(self, sandbox: Sandbox) -> int:
        """Returns the port for the application."""
        return self.database.port

    def restart(self, sandbox: Sandbox) -> None:
        """Restarts the pooler online, if it can do that."""

    def remaining_problems(self, sandbox: Sandbox, severity: str) -> list[str]:
        """Returns the problems of at least this severity that do not end by themselves."""
        return []

    def warnings(self, sandbox: Sandbox) -> list[str]:
        return []

    def write_config(self, sandbox: Sandbox, settings: Mapping[str, str]) -> Path:
        users = sandbox.write("users", '"app" "app"')
        return sandbox.write(
            "pooler.ini",
            "[databases]",
            f"* = host=127.0.0.1 port={self.database.port}",
            "[pgbouncer]",
            "listen_addr = 127.0.0.1",
            f"listen_port = {POOLER_PORT}",
            f"unix_socket_dir = {sandbox.directory}",
            f"auth_file = {users}",
            "auth_type = scram-sha-256",
            "stats_users = app",
            "pool_mode = transaction",
            f"default_pool_size = {POOL_SIZE}",
            "query_wait_timeout = 30",
            *(f"{name} = {value}" for name, value in {**tls_settings(self.database.directory), **settings}.items()),
        )


class Dcp(Route):
    def start(self, sandbox: Sandbox) -> int:
        self.command = (self.program, "serve", self.write_config(sandbox, self.settings))
        sandbox.serve(POOLER_PORT, *self.command)
        return POOLER_PORT

    def restart(self, sandbox: Sandbox) -> None:
        # The old process may not exit, because it keeps the clients that listen or are pinned.
        successor = sandbox.start(*self.command, "-R")
        wait_until(lambda: successor.poll() is not None or sandbox.log.read_text().count("process up") == 2, "dcp -R")
        if successor.poll() is not None:
            raise sandbox.error("the online restart failed:")

    def remaining_problems(self, sandbox: Sandbox, severity: str) -> list[str]:
        console = f"postgresql://app:app@127.0.0.1:{POOLER_PORT}/pgbouncer"
        deadline = time.monotonic() + SETTLE_SECONDS
        while True:
            process = sandbox.start(self.program, "problems", console, "--severity", severity, piped=True)
            output, _ = process.communicate(timeout=TIMEOUT)
            if process.returncode == 0:
                return []
            if process.returncode != EXIT_PROBLEMS:
                raise sandbox.error(f"dcp problems exited with {process.returncode}:")
            if time.monotonic() > deadline:
                return output.splitlines()
            time.sleep(2)

    def warnings(self, sandbox: Sandbox) -> list[str]:
        # Without the connection's number, equal warnings are printed once.
        return re.findall(r" WARNING (?:[CS]-0x\w+: )?(.*)", sandbox.log.read_text(errors="replace"))


class PgBouncer(Route):
    MODE: ClassVar[Mapping[str, str]] = {}

    def start(self, sandbox: Sandbox) -> int:
        # PgBouncer gets the same reserve as dcp, and the two settings that its users commonly add.
        settings = {name: value for name, value in self.settings.items() if name.startswith("reserve_pool")}
        settings |= {"max_prepared_statements": "200", "ignore_startup_parameters": "extra_float_digits"}
        sandbox.serve(POOLER_PORT, self.program, self.write_config(sandbox, {**settings, **self.MODE}), user="postgres")
        return POOLER_PORT


class SessionPgBouncer(PgBouncer):
    MODE: ClassVar[Mapping[str, str]] = {"pool_mode": "session", "default_pool_size": "50"}
