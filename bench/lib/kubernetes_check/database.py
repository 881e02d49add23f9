"""A PostgreSQL on the nodes' address, and the certificates of the database and of dcp."""

import shutil
from pathlib import Path

import psycopg

from lib.suites import init_postgres, run_postgres

from .rig.host import NODE, PODS, TOP, shell

DIRECTORY = TOP / "postgres"
PASSWORD = "secret"


def create_certificates() -> None:
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    shell(f"{request} -subj /CN=ca -addext basicConstraints=critical,CA:true -keyout ca.key -out ca.crt 2>&1")
    for name in ("dcp", "postgres"):
        names = f"-subj /CN={name} -addext subjectAltName=DNS:{name}"
        shell(f"{request} {names} -CA ca.crt -CAkey ca.key -keyout {name}.key -out {name}.crt 2>&1")


class Database:
    def __init__(self) -> None:
        create_certificates()
        DIRECTORY.mkdir()
        for path in (DIRECTORY, TOP / "postgres.key"):
            shutil.chown(path, "postgres")
        init_postgres(f"{DIRECTORY}/data")
        Path(DIRECTORY, "data/pg_hba.conf").write_text(f"local all all trust\nhost all app {PODS} scram-sha-256\n")
        tls = {"ssl": "on", "ssl_cert_file": TOP / "postgres.crt", "ssl_key_file": TOP / "postgres.key"}
        # The server refuses nothing, so that the count shows how far the pods exceed their limit.
        run_postgres(DIRECTORY, 5432, {"listen_addresses": f"127.0.0.1,{NODE}", "max_connections": 300, **tls})
        with self.connect("postgres") as connection:
            connection.execute(f"create role app login password '{PASSWORD}'")
            connection.execute("create database app owner app")
        self.connection = self.connect()
        self.connection.execute("create table tokens (token text primary key); grant all on tokens to app")

    @staticmethod
    def connect(name: str = "app") -> psycopg.Connection:
        """Connects as the superuser, past dcp."""
        return psycopg.connect(host=str(DIRECTORY), port=5432, user="postgres", dbname=name, autocommit=True)

    def count_connections(self) -> int:
        return self.connection.execute("select from pg_stat_activity where usename = 'app'").rowcount or 0

    def read_tokens(self) -> set[str]:
        return {token for (token,) in self.connection.execute("select token from tokens")}
