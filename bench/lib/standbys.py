"""For bench/lag: a temporary PostgreSQL server with standbys, and dcp in front of them."""
import os

from lib.suites import Server, account, free_port, init_postgres, postgres_program, run, run_postgres


class Postgres:
    def __init__(self, directory, name, primary=None):
        directory = os.path.join(directory, name)
        run(["mkdir", directory], **account())
        if primary is None:
            init_postgres(f"{directory}/data")
        else:
            run([postgres_program("pg_basebackup"), "-h", "127.0.0.1", "-p", str(primary.port), "-U", "postgres", "-D", f"{directory}/data", "-R", "-c", "fast", "--no-sync"],
                cwd=directory, **account())
        settings = {"fsync": "on", "max_connections": 300, "shared_buffers": "256MB", "wal_keep_size": "1GB", "shared_preload_libraries": "pg_stat_statements"}
        self.port = run_postgres(directory, free_port(), settings).port

    def sql(self, *texts):
        return run(["psql", "-XAtq", "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres", "postgres", *(word for text in texts for word in ("-c", text))]).strip()


class Pooler(Server):
    def __init__(self, program, directory, hosts, keys="", entries=("postgres",)):
        """Starts dcp in front of a primary and its standbys."""
        port = free_port()
        name = f"dcp{port}"
        file, mode = os.path.join(directory, f"{name}.ini"), "statement" if hosts[1:] else "off"
        with open(file, "w", encoding="utf-8") as out:
            entry = (f"host={','.join('127.0.0.1' for _ in hosts)} port={','.join(str(host.port) for host in hosts)} dbname=postgres user=postgres"
                     f" target_session_attrs=read-write reads={mode} {keys}")
            out.write("[databases]\n" + "".join(f"{database} = {entry}\n" for database in entries))
            out.write(
                f"[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\nauth_type = any\npool_mode = transaction\ndefault_pool_size = 16\n"
                "max_client_conn = 1000\nadmin_users = postgres\n")
        super().__init__([program, "serve", "-q", file], port, os.path.join(directory, f"{name}.log"))

    def places(self):
        """Returns request counts by destination, from SHOW READS."""
        rows = run(["psql", "-X", "-A", "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres", "pgbouncer", "-c", "SHOW READS"]).splitlines()
        names, *cells = [row.split("|") for row in rows if "|" in row]
        return {name: sum(int(row[at]) for row in cells) for at, name in enumerate(names) if at > 1}
