"""The servers of one run: dcp, perhaps a proxy, and the database."""

import asyncio
import signal
from dataclasses import dataclass
from pathlib import Path

from lib.suites import USER, Server, account, postgres_program, run

from .database import Database, choose_port
from .links import FarHost, Link, SlowReader
from .relay import DistantLink, Relay

PROXIES = {"none": "", "haproxy": "/usr/sbin/haproxy", "pgbouncer": "/usr/sbin/pgbouncer"}
SETTINGS = {"default": "", "retry": "retry_transactions=10"}
# The installations for planned events. They differ in whether a driver's reset needs a server, and in the clients that
# an online restart cannot move: pinned ones, and those with TLS 1.2.
POOLINGS = {
    "transaction": "",
    "pinned": "",
    "session": "pool_mode = session\nserver_fast_close = 1",
    "pgbouncer": "defaults = pgbouncer\nclient_tls_protocols = tlsv1.2\nignore_startup_parameters = extra_float_digits",
}
POOL_SIZE = 16
# Every client may keep a server.
PLANNED_POOL_SIZE = 70
HEALTH_CHECK = "check=query check_user=postgres inter=200ms check_timeout=5s fall=2 rise=1"
# The manual's first example. At this distance, the round trips of a check take longer than its interval.
FAR_HEALTH_CHECK = f"check=query check_user={USER} inter=1s fall=2 rise=1"
FAR_ROUND_TRIP = 0.2


@dataclass(frozen=True)
class Setup:
    settings: str
    proxy: str
    has_tls: bool
    has_far_standby: bool = False
    pooling: str | None = None  # only for planned events

    def __str__(self) -> str:
        if self.pooling:
            return f"planned-{self.pooling}"
        return f"{self.settings}-{'far' if self.has_far_standby else self.proxy}-{'tls' if self.has_tls else 'plain'}"


class Stack:
    def __init__(self, setup: Setup, directory: Path) -> None:
        self.setup, self.directory = setup, directory
        self.sslmode = "require" if setup.has_tls else "disable"
        self.key, self.certificate = f"{directory}/key.pem", f"{directory}/certificate.pem"
        tls = {"ssl": "on", "ssl_key_file": self.key, "ssl_cert_file": self.certificate}
        self.database = Database(directory, tls if setup.has_tls else {})
        self.relay = Relay(self.database)
        self.distant_link = DistantLink(self.database.standby.port, FAR_ROUND_TRIP)
        self.proxy_port = choose_port()
        self.dcp_command: list[str] = []
        self.start_count = 0
        self.role: str | None = None  # the entry's user
        self.addresses = ["127.0.0.1"]  # dcp's

    async def start(self, dcp: str | None, has_far_clients: bool) -> None:
        """Starts the servers. Clients then connect to `port`, or as `find_route` says."""
        if has_far_clients:
            FarHost().start()
            self.addresses.append(FarHost.LOCAL_ADDRESS)
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", self.key]
        run(["openssl", "req", "-x509", "-subj", "/CN=localhost", *key, "-out", self.certificate], **account())
        self.write("users", f'"{USER}" "{USER}"\n"postgres" ""\n')
        self.database.start()
        self.port = self.relay_port = await self.relay.start()
        if self.setup.proxy != "none":
            self.start_proxy()
            self.port = self.proxy_port
        if dcp:
            self.port = choose_port()
            self.entry = f"{await self.describe_hosts()} {SETTINGS[self.setup.settings]}"
            self.dcp_command = [dcp, "serve", self.write_dcp_ini()]
            self.start_dcp()

    async def find_route(self, link: Link) -> dict[str, str]:
        """Returns the variables that lead a client to dcp over this link."""
        if link is Link.SLOW:
            self.slow_reader = SlowReader(self.port)
            return {"PGPORT": str(await self.slow_reader.start())}
        return {"PGHOST": FarHost.ADDRESS} if link is Link.FAR else {}

    def write_dcp_ini(self) -> str:
        entry = f"{self.entry} user={self.role}" if self.role else self.entry
        if not self.setup.pooling:
            return self.write_ini("dcp.ini", self.port, entry, "transaction", POOL_SIZE)
        more = f"shutdown_timeout = 2\n{POOLINGS[self.setup.pooling]}"
        return self.write_ini("dcp.ini", self.port, entry, "transaction", PLANNED_POOL_SIZE, more)

    def start_dcp(self, *options: str) -> Path:
        """Returns the path of its log."""
        self.start_count += 1
        log = self.directory / f"dcp-{self.start_count}.log"
        self.dcp: Server = Server([*self.dcp_command, *options], self.port, log, as_postgres=False)
        return log

    async def run_console(self, *commands: str) -> None:
        login = ["-h", str(self.directory), "-p", str(self.port), "-U", "pgbouncer", "-d", "pgbouncer"]
        options = [word for command in commands for word in ("-c", command)]
        await asyncio.to_thread(run, [postgres_program("psql"), "-Xq", "-v", "ON_ERROR_STOP=1", *login, *options])

    async def restart_online(self) -> None:
        """Replaces dcp with -R. The old process may still have clients when the next fault hits."""
        if not self.dcp_command:
            return
        log = self.start_dcp("-R")
        while "takeover: accepting clients" not in log.read_text():
            if self.dcp.process.poll() is not None:
                raise RuntimeError(f"the online restart failed: see {log}")
            await asyncio.sleep(0.02)

    async def describe_hosts(self) -> str:
        """A proxy hides a failover behind one address. Without a proxy, dcp has to find the primary."""
        if self.setup.proxy != "none":
            return f"host=127.0.0.1 port={self.proxy_port}"
        standby_port, check = self.database.standby.port, HEALTH_CHECK
        if self.setup.has_far_standby:
            standby_port, check = await self.distant_link.start(), FAR_HEALTH_CHECK
        ports = f"{self.database.primary.port},{standby_port}"
        return f"host=127.0.0.1,127.0.0.1 port={ports} target_session_attrs=read-write {check}"

    def start_proxy(self) -> None:
        if self.setup.proxy == "haproxy":
            arguments = ["-db", "-f", self.write_haproxy_configuration()]
        else:
            entry = f"host=127.0.0.1 port={self.relay_port}"
            arguments = [self.write_ini("pgbouncer.ini", self.proxy_port, entry, "session", 80)]
        self.proxy = Server([PROXIES[self.setup.proxy], *arguments], self.proxy_port, self.directory / "proxy.log")

    async def restart_proxy(self) -> None:
        # Depending on its version, PgBouncer waits for its clients after SIGTERM.
        await asyncio.to_thread(self.proxy.stop, signal.SIGTERM if self.setup.proxy == "haproxy" else signal.SIGKILL)
        await asyncio.to_thread(self.start_proxy)

    def write_haproxy_configuration(self) -> str:
        return self.write(
            "haproxy.cfg",
            f"""
            global
                maxconn 200
            listen database
                mode tcp
                bind 127.0.0.1:{self.proxy_port}
                timeout connect 5s
                timeout client 1h
                timeout server 1h
                server primary 127.0.0.1:{self.relay_port}
            """,
        )

    def write_ini(self, name: str, port: int, entry: str, pool_mode: str, pool_size: int, more: str = "") -> str:
        return self.write(
            name,
            f"""
            [databases]
            postgres = {entry}
            [pgbouncer]
            listen_addr = {",".join(self.addresses)}
            listen_port = {port}
            unix_socket_dir = {self.directory if name == "dcp.ini" else ""}
            auth_file = {self.directory}/users
            pool_mode = {pool_mode}
            default_pool_size = {pool_size}
            max_client_conn = 200
            server_login_retry = 0.1
            server_tls_sslmode = {self.sslmode}
            client_tls_sslmode = {self.sslmode}
            client_tls_key_file = {self.key}
            client_tls_cert_file = {self.certificate}
            {more}
            """,
        )

    def write(self, name: str, text: str) -> str:
        file = self.directory / name
        file.write_text("".join(f"{line.strip()}\n" for line in text.strip().splitlines()))
        return str(file)


def stop_servers() -> None:
    for server in Server.running[::-1]:
        # A killed PostgreSQL would leave its shared memory behind.
        server.stop(signal.SIGQUIT if server.process.args[0] == postgres_program("postgres") else signal.SIGKILL)
