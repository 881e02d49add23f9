"""The ways from a driver to the database."""

import contextlib
import signal
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from lib.suites import Server, free_port, tls_settings

RESTART_TIMEOUT = 120


@dataclass(frozen=True)
class Route:
    name: str
    protocol: str = "TLSv1.3"
    is_pooled: bool = True
    settings: Mapping[str, str] = field(default_factory=dict)
    negotiation: str = "postgres"
    moves_clients: bool = False


ROUTES = (
    Route("control-1.2", "TLSv1.2", is_pooled=False),
    Route("control-1.3", is_pooled=False),
    Route("tls-1.2", "TLSv1.2"),
    Route("tls-1.3"),
    Route("openssl", settings={"tls_records": "openssl"}),
    Route("direct-tls", negotiation="direct"),
    Route("session", settings={"pool_mode": "session"}),
    Route("moved", moves_clients=True),
)


class Site:
    """A route's running servers."""

    def __init__(self, route: Route, directory: Path, database: Server) -> None:
        self.route, self.directory, self.database = route, directory, database
        self.port: int = database.port

    @contextlib.contextmanager
    def run_pooler(self, dcp: str) -> Iterator[None]:
        self.port = free_port()
        users, config = self.directory / "users", self.directory / "dcp.ini"
        settings = {
            "listen_addr": "127.0.0.1",
            "listen_port": self.port,
            "unix_socket_dir": self.directory,
            # Each response needs a login, so SCRAM would take most of the time.
            "auth_type": "trust",
            "auth_file": users,
            "max_client_conn": 1000,
            "pool_mode": "transaction",
            "client_tls_protocols": self.route.protocol.lower(),
            **tls_settings(self.directory),
            **self.route.settings,
        }
        users.write_text('"postgres" ""\n')
        lines = "".join(f"{name} = {value}\n" for name, value in settings.items())
        config.write_text(f"[databases]\n* = host=127.0.0.1 port={self.database.port}\n[pgbouncer]\n{lines}")
        self.command = [dcp, "serve", str(config)]
        self.pooler = self.start()
        try:
            yield
        finally:
            self.pooler.stop(signal.SIGQUIT)

    def start(self, *options: str) -> Server:
        return Server([*self.command, *options], self.port, self.directory / "dcp.log", as_postgres=False)

    def move_clients(self) -> None:
        """The old process exits only when all of its clients have moved."""
        old, self.pooler = self.pooler, self.start("-R")
        old.process.wait(RESTART_TIMEOUT)
        old.stop()
