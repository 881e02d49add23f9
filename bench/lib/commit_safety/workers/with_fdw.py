"""The worker for postgres_fdw. Its sessions connect directly, and write to a foreign table behind dcp."""

import os
import threading

import psycopg

from protocol import Request, serve_threads

DIRECT = f"host=127.0.0.1 port={os.environ['DIRECT_PORT']} user=postgres options=-csearch_path=remote"
# The database may not read the default sslcert, which is in the home directory of the user that started it.
SETUP = """
    create extension if not exists postgres_fdw schema public;
    create server if not exists dcp foreign data wrapper postgres_fdw
        options (host '{PGHOST}', port '{PGPORT}', dbname '{PGDATABASE}', sslmode '{PGSSLMODE}', sslcert 'none');
    create user mapping if not exists for postgres server dcp options (user '{PGUSER}', password '{PGPASSWORD}');
    create schema if not exists remote;
    create foreign table if not exists writes (token text, part int) server dcp options (schema_name 'public');
"""
sessions = threading.local()


def run(request: Request) -> None:
    # Each session keeps its own connection to dcp.
    if not hasattr(sessions, "connection"):
        sessions.connection = psycopg.connect(DIRECT, autocommit=True)
    with sessions.connection.transaction():
        for _, statement in request.steps:
            sessions.connection.execute(statement, [request.token])
        request.before_end()
    request.after_end()


with psycopg.connect(DIRECT) as connection:
    connection.execute(SETUP.format(**os.environ))
    version = connection.info.parameter_status("server_version")
serve_threads(f"{version}".split()[0], run)
