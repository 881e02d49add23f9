"""A PostgreSQL primary with a synchronous standby, and their faults."""

import contextlib
import os
import random
import shutil
import signal
import socket
import time
from pathlib import Path

from lib.suites import USER, Server, account, fail, init_postgres, postgres_program, run, run_postgres

from .workload import SCHEMA

SETTINGS = {
    "wal_retrieve_retry_interval": "50ms",
    "wal_keep_size": "64MB",
    "shared_buffers": "16MB",
    "autovacuum": "off",
    # During an online restart, two processes have full pools.
    "max_connections": "200",
    # A SCRAM login costs more CPU time than the requests between two faults.
    "password_encryption": "md5",
}


def choose_port() -> int:
    """Returns a free port below the ephemeral range, where no client takes it while its server is down."""
    while True:
        port = random.randrange(10000, 30000)
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", port))
            return port


class Host:
    def __init__(self, directory: Path, settings: dict[str, str]) -> None:
        self.directory, self.settings, self.port = directory, settings, choose_port()
        self.data = directory / "data"
        run(["mkdir", str(directory)], **account())

    @property
    def login(self) -> list[str]:
        return ["-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres"]

    def query(self, *statements: str) -> list[str]:
        options = [word for sql in statements for word in ("-c", sql)]
        output: str = run([postgres_program("psql"), "-XAtq", "-v", "ON_ERROR_STOP=1", *self.login, *options])
        return output.splitlines()

    def start(self) -> None:
        self.server: Server = run_postgres(str(self.directory), self.port, self.settings)

    def kill(self) -> None:
        """Kills all processes, so that none can warn its client."""
        postmaster = self.server.process.pid
        os.kill(postmaster, signal.SIGSTOP)
        children = Path(f"/proc/{postmaster}/task/{postmaster}/children").read_text().split()
        for child in children:
            os.kill(int(child), signal.SIGKILL)
        # PostgreSQL refuses to start while an old process is attached to its shared memory.
        while any(Path(f"/proc/{child}/stat").read_text().rsplit(")", 1)[1].split()[0] != "Z" for child in children):
            time.sleep(0.01)
        self.server.stop(signal.SIGKILL)

    def commit_alone(self) -> None:
        """Stops waiting for a standby, and acknowledges the commits that are waiting."""
        self.query("alter system set synchronous_standby_names = ''", "select pg_reload_conf()")

    def follow(self, primary: "Host") -> None:
        shutil.rmtree(self.data, ignore_errors=True)
        options = ["--write-recovery-conf", "--checkpoint=fast", "--no-sync", "--no-manifest"]
        run([postgres_program("pg_basebackup"), *primary.login, "-D", str(self.data), *options], **account())
        self.start()


class Database:
    def __init__(self, directory: Path, tls: dict[str, str]) -> None:
        self.primary, self.standby = (Host(directory / name, SETTINGS | tls) for name in ("host1", "host2"))

    def start(self) -> None:
        init_postgres(str(self.primary.data))
        (self.primary.data / "pg_hba.conf").write_text(
            "host all,replication postgres 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 md5\n"
        )
        # On the command line, this could not be changed later.
        with (self.primary.data / "postgresql.conf").open("a") as file:
            file.write("synchronous_standby_names = '*'\n")
        self.primary.start()
        self.primary.query(
            "set synchronous_commit = local",
            f"create role {USER} login password '{USER}'",
            f"grant create on schema public to {USER}",
            # Each failover copies all databases.
            "update pg_database set datistemplate = false",
            "drop database template0",
            "drop database template1",
            f"set role {USER}",
            *SCHEMA,
        )
        self.standby.follow(self.primary)

    def restart(self) -> None:
        self.primary.server.stop(signal.SIGINT)
        self.primary.start()

    def crash(self) -> None:
        self.primary.kill()
        self.primary.start()

    def wait_for_standby(self) -> None:
        # Earlier cancel requests may have ended the wait for the standby. This commit waits for all before it.
        self.primary.query("comment on table writes is 'replicated'")

    def promote(self) -> None:
        if self.standby.query("select pg_promote()") != ["t"]:
            fail("commit-safety: the standby was not promoted")
        self.primary, self.standby = self.standby, self.primary

    def fail_over(self) -> None:
        self.wait_for_standby()
        self.primary.server.stop(signal.SIGQUIT)
        self.promote()
        self.standby.follow(self.primary)

    def read_parts(self) -> dict[str, list[int]]:
        rows = self.primary.query("select token, string_agg(part::text, '|' order by part) from writes group by token")
        return {token: list(map(int, parts)) for token, *parts in (row.split("|") for row in rows)}
