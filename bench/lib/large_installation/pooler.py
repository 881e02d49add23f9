"""The pooler under test."""

import argparse
import re
import ssl
from pathlib import Path

from lib.large_installation.client import USER, Client, scram_secret
from lib.suites import Server, free_port


class Pooler:
    def __init__(self, name: str, options: argparse.Namespace, directory: str, database_port: int) -> None:
        self.is_dcp, self.port, self.web_port = name == "dcp", free_port(), free_port()
        self.file, self.earlier_cpu = f"{directory}/{name}.ini", 0.0
        self.tls = None
        lines = [
            "[databases]",
            f"app = host=127.0.0.1 port={database_port} dbname=postgres",
            *(f"app{n} = host=127.0.0.1 port={database_port} dbname=postgres" for n in range(1, options.entries)),
            f"bystander = host=127.0.0.1 port={database_port} dbname=template1 pool_size={options.reactors}",
            "[pgbouncer]",
            "listen_addr = 127.0.0.1",
            f"listen_port = {self.port}",
            f"unix_socket_dir = {directory}",
            f"auth_type = {'trust' if options.tls == 'off' else 'scram-sha-256'}",
            f"auth_file = {directory}/users",
            f"admin_users = {USER}",
            "pool_mode = transaction",
            f"max_client_conn = {options.clients + 500}",
        ]
        if options.tls != "off":
            self.tls = ssl.create_default_context(cafile=f"{directory}/certificate.pem")
            self.tls.maximum_version = ssl.TLSVersion.TLSv1_2 if options.tls == "1.2" else ssl.TLSVersion.TLSv1_3
            lines += [
                "client_tls_sslmode = require",
                f"client_tls_cert_file = {directory}/certificate.pem",
                f"client_tls_key_file = {directory}/key.pem",
            ]
        if self.is_dcp:
            lines += [f"reactors = {options.reactors}", "[web]", f"listen = 127.0.0.1:{self.web_port}"]
        Path(self.file).write_text("\n".join(lines) + "\n")
        Path(directory, "users").write_text(f'"{USER}" "{scram_secret()}"\n')
        self.command = [options.dcp, "serve"] if self.is_dcp else [options.pgbouncer]
        self.server = Server([*self.command, self.file], self.port, f"{self.file}.log")

    def connect(self, database: str, number: int = 0) -> Client:
        return Client(self.port, database, self.tls, number)

    def restart_online(self) -> None:
        old, self.earlier_cpu = self.server, self.cpu_seconds()
        self.server = Server([*self.command, "-R", self.file], self.port, f"{self.file}.new.log")
        old.process.wait(300)
        old.stop()

    def cpu_seconds(self) -> float:
        return self.earlier_cpu + self.server.cpu_seconds()

    def megabytes(self) -> float:
        status = Path(f"/proc/{self.server.process.pid}/status").read_text()
        return int(re.findall(r"VmRSS:\s*(\d+)", status)[0]) / 1024
