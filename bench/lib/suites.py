"""Shared by the bench scripts: starts a temporary PostgreSQL server and a pooler, and runs a test suite on both."""
import argparse
import contextlib
import ctypes
import json
import os
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import xml.etree.ElementTree as xml
from pathlib import Path

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
USER = "driver_tests"
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
MODES = {"session": ["session"], "transaction": ["transaction"], "both": ["session", "transaction"]}


def account():
    return {"user": "postgres", "group": "postgres", "extra_groups": []} if os.geteuid() == 0 else {}


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def fail(message):
    print(message, file=sys.stderr)
    sys.exit(2)


def positive(text):
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"expected a whole number above 0, not {text!r}")
    return int(text)


def executable(text):
    if not (path := shutil.which(text)):
        raise argparse.ArgumentTypeError(f"{text} is not an executable")
    return os.path.abspath(path)


def spread(values, digits=2):
    """Formats the median and the range."""
    return f"{statistics.median(values):.{digits}f} ({min(values):.{digits}f}-{max(values):.{digits}f})"


def run(command, **more):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, **more)
    if done.returncode:
        fail(f"{' '.join(command)}\n{done.stdout}")
    return done.stdout


def enter_namespaces() -> None:
    """Hides this process's mounts from the machine, and leaves it no network but its own loopback interface."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET):
        fail(f"cannot create namespaces: {os.strerror(ctypes.get_errno())}")
    run(["mount", "--make-rprivate", "/"])
    run(["ip", "link", "set", "lo", "up"])


def build_csharp(file, output):
    """Builds a program of one file into a folder next to it, without the repository's build settings."""
    alone = [f"-p:ImportDirectory{kind}=false" for kind in ("BuildProps", "BuildTargets", "PackagesProps")]
    run(["dotnet", "build", str(file), "-c", "Release", "-o", output, "--disable-build-servers", *alone], cwd=os.path.dirname(file))


class Server:
    """A server process and its log."""

    running = []

    def __init__(self, command, port, log, as_postgres=True):
        self.port = port
        with open(log, "w", encoding="utf-8") as out:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=out, start_new_session=True, **(account() if as_postgres else {}))
        self.running.append(self)
        for _ in range(600):
            if self.process.poll() is not None:
                with open(log, encoding="utf-8") as text:
                    fail(f"{' '.join(command)}\n{text.read()}")
            try:
                socket.create_connection(("127.0.0.1", port), 1).close()
                return
            except OSError:
                time.sleep(0.1)
        fail(f"{command[0]} did not start listening within a minute")

    def cpu_seconds(self) -> float:
        """Reads the clock that clock_getcpuclockid(3) names, because the ticks in /proc are too coarse."""
        return time.clock_gettime(~self.process.pid << 3 | 2)

    def stop(self, how=signal.SIGINT):
        self.running.remove(self)
        self.process.send_signal(how)
        try:
            self.process.wait(30)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()


@contextlib.contextmanager
def server_directories(count):
    """Yields temporary directories that servers can write to. Stops all servers afterwards, even after SIGTERM."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(2))
    directories = [Path(tempfile.mkdtemp(prefix="dcp-bench-")) for _ in range(count)]
    try:
        if account():
            for directory in directories:
                shutil.chown(directory, "postgres")
        yield directories
    finally:
        for server in Server.running[::-1]:
            server.stop(signal.SIGQUIT)
        for directory in directories:
            shutil.rmtree(directory, ignore_errors=True)


def postgres_program(name):
    newest = max((v for v in os.listdir("/usr/lib/postgresql") if v.isdigit()), key=int)
    return f"/usr/lib/postgresql/{newest}/bin/{name}"


def init_postgres(data):
    run([postgres_program("initdb"), "-D", data, "-U", "postgres", "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync"], cwd=os.path.dirname(data), **account())
    with open(os.path.join(data, "pg_hba.conf"), "w", encoding="utf-8") as hba:
        hba.write("host all postgres 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 md5\n"
                  "host replication postgres 127.0.0.1/32 trust\nhost replication all 127.0.0.1/32 md5\n")


def run_postgres(directory, port, settings):
    """Starts a server on the folder "data" in this directory."""
    settings = {"listen_addresses": "127.0.0.1", "unix_socket_directories": directory, "fsync": "off", **settings}
    options = [part for name, value in settings.items() for part in ("-c", f"{name}={value}")]
    server = Server([postgres_program("postgres"), "-D", f"{directory}/data", "-p", str(port), *options], port, f"{directory}/postgres.log")
    while subprocess.run([postgres_program("pg_isready"), "-q", "-h", "127.0.0.1", "-p", str(port)], check=False).returncode:
        time.sleep(0.1)
    return server


def create_certificate(directory):
    """Returns PostgreSQL's settings for it."""
    certificate = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "30", "-subj", "/CN=localhost", "-keyout", f"{directory}/key.pem", "-out", f"{directory}/certificate.pem"]
    run(certificate, **account())
    return {"ssl": "on", "ssl_cert_file": f"{directory}/certificate.pem", "ssl_key_file": f"{directory}/key.pem"}


def require_tls_and_scram(directory, exceptions=""):
    """Makes the database refuse other TCP logins, so that no program can fall back to one unnoticed."""
    Path(directory, "data", "pg_hba.conf").write_text(f"local all all trust\n{exceptions}hostssl all,replication all 127.0.0.1/32 scram-sha-256\n")


def tls_settings(directory):
    """A pooler's settings that require TLS on both sides, with the database's certificate."""
    return {"client_tls_sslmode": "require", "server_tls_sslmode": "require",
            "client_tls_cert_file": f"{directory}/certificate.pem", "client_tls_key_file": f"{directory}/key.pem"}


def start_postgres(directory, secure=False, **more_settings):
    """A secure server requires TLS and SCRAM of every user but postgres, with which the scripts prepare it."""
    init_postgres(f"{directory}/data")
    if secure:
        require_tls_and_scram(directory, "host all postgres 127.0.0.1/32 trust\n")
    settings = {**create_certificate(directory),
                "logical_decoding_work_mem": "64kB", "max_connections": 500, "wal_level": "logical",
                "max_prepared_transactions": 100, "max_wal_senders": 50, "max_replication_slots": 50, **more_settings}
    server = run_postgres(directory, free_port(), settings)
    execute(server, "postgres", f"create role {USER} superuser login password '{USER}'")
    return server


def execute(server, database, *statements):
    options = [part for sql in statements for part in ("-c", sql)]
    run(["psql", "-X", "-q", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", str(server.port), "-U", "postgres", "-d", database, *options])


def start_pooler(program, directory, mode, database, size=None, secure=False):
    """Starts a pooler. The default pool size is large enough for any test."""
    port = free_port()
    file = os.path.join(directory, f"{mode}.ini")
    # dcp forwards every startup parameter that the database accepts.
    ignored = "" if os.path.basename(program) == "dcp" else "ignore_startup_parameters = extra_float_digits\n"
    access = {**tls_settings(directory), "auth_type": "scram-sha-256"}
    if not secure:
        access |= {"client_tls_sslmode": "allow", "server_tls_sslmode": "prefer", "auth_type": "md5"}
    with open(file, "w", encoding="utf-8") as out:
        out.write(
            f"[databases]\n* = host=127.0.0.1 port={database.port}\n"
            f"[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\nauth_file = {directory}/users\nauth_user = postgres\nauth_dbname = postgres\n"
            f"pool_mode = {mode}\ndefault_pool_size = {size or (80 if mode == 'session' else 20)}\nmax_client_conn = 1000\nmax_prepared_statements = 200\n"
            + "".join(f"{name} = {value}\n" for name, value in access.items()) + ignored)
    with open(f"{directory}/users", "w", encoding="utf-8") as out:
        out.write('"postgres" ""\n')
    command = [program, "serve", "-q", file] if os.path.basename(program) == "dcp" else [program, file]
    return Server(command, port, os.path.join(directory, f"{mode}.log"))


def from_trx(file):
    """Parses the results of dotnet test."""
    names = {"Passed": "passed", "Failed": "failed", "NotExecuted": "skipped"}
    root = xml.parse(file).getroot()
    classes = {test.get("id"): test.find("{*}TestMethod").get("className") for test in root.iterfind(".//{*}UnitTest")}
    return {
        f"{classes[result.get('testId')].split('.')[-1]}.{result.get('testName')}": (
            names.get(result.get("outcome"), "failed"), result.findtext("{*}Output/{*}ErrorInfo/{*}Message") or "")
        for result in root.iterfind(".//{*}UnitTestResult")
    }


def from_junit(file):
    results = {}
    for case in xml.parse(file).getroot().iter("testcase"):
        wrong = case.find("failure") if case.find("failure") is not None else case.find("error")
        outcome = "failed" if wrong is not None else "skipped" if case.find("skipped") is not None else "passed"
        results[f"{case.get('classname')}.{case.get('name')}"] = (outcome, "" if wrong is None else wrong.get("message") or "")
    return results


def variables(port):
    return {"PGHOST": "127.0.0.1", "PGPORT": str(port), "PGUSER": USER, "PGPASSWORD": USER, "PGDATABASE": USER}


class Pytest:
    """A pytest suite. PORT in its options and variables is replaced with the server's port."""

    def __init__(self, tests, environment, options, folders=("tests",), schema=()):
        self.tests, self.environment, self.options, self.folders, self.schema = tests, environment, options, folders, schema

    def build(self):
        """There is nothing to build."""

    def run(self, port, out, only):
        options = [option.replace("PORT", str(port)) for option in self.options]
        command = ["/usr/bin/python3", "-m", "pytest", "-q", "-o", f"cache_dir={out}.cache", f"--junitxml={out}", *options, *self.folders]
        environment = {name: value.replace("PORT", str(port)) for name, value in self.environment.items()}
        with open(out + ".log", "w", encoding="utf-8") as log:
            subprocess.run(command + (["-k", " or ".join(only)] if only else []), cwd=self.tests, env={**os.environ, **environment},
                           stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False)
        return from_junit(out) if os.path.exists(out) else {}


def count(results):
    return ", ".join(f"{sum(outcome == kind for outcome, _ in results.values())} {kind}" for kind in ("passed", "failed", "skipped"))


def measure(suite, options, directory):
    """Returns each test's outcome and message, for the direct run and each pool mode."""
    suite.build()
    # Some tests of timeouts connect to addresses that they assume to be unused.
    if os.geteuid() == 0:
        enter_namespaces()
    database = start_postgres(directory, secure=True)

    def run_on(port, way):
        """Runs the suite on a fresh database."""
        execute(database, "postgres", f"drop database if exists {USER} with (force)", f"create database {USER} owner {USER}")
        execute(database, USER, "select 1", *getattr(suite, "schema", ()))
        return suite.run(port, os.path.join(directory, f"{way}.xml"), options.only)

    if options.direct:
        with open(options.direct, encoding="utf-8") as earlier:
            ways = {"direct": json.load(earlier)["direct"]}
    else:
        ways = {"direct": run_on(database.port, "direct")}
    print(f"direct       {count(ways['direct'])}", flush=True)
    for mode in MODES[options.mode]:
        pooler = start_pooler(options.pooler, directory, mode, database, secure=True)
        ways[mode] = run_on(pooler.port, mode)
        pooler.stop()
        print(f"{mode:12} {count(ways[mode])}", flush=True)
    return ways


def main(suites, description):
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("suite", choices=suites)
    parser.add_argument("source")
    parser.add_argument("--mode", choices=MODES, default="both")
    parser.add_argument("--only", type=lambda text: text.split(","), default=[])
    parser.add_argument("--pooler", default=os.environ.get("DCP"))
    parser.add_argument("--keep", action="store_true")
    parser.add_argument("--json")
    parser.add_argument("--direct")
    options = parser.parse_args()
    if options.pooler is None:
        options.pooler = run([os.path.join(ROOT, "dcp"), "--native", "--which"]).splitlines()[-1]
    options.pooler = shutil.which(options.pooler) or fail(f"{options.pooler} is not an executable")
    directory = tempfile.mkdtemp(prefix="suites-")
    if os.geteuid() == 0:
        shutil.chown(directory, "postgres", "postgres")
    os.chmod(directory, 0o755)
    try:
        ways = measure(suites[options.suite](os.path.abspath(options.source), directory), options, directory)
    finally:
        for server in reversed(Server.running[:]):
            server.stop(signal.SIGQUIT)
        if options.keep:
            print(f"kept: {directory}")
        else:
            shutil.rmtree(directory, ignore_errors=True)
    if options.json:
        with open(options.json, "w", encoding="utf-8") as out:
            json.dump(ways, out, indent=1)
    direct = ways.pop("direct")
    differ = 0
    for way, results in ways.items():
        for name, (outcome, said) in sorted(results.items()):
            if outcome == "failed" and direct.get(name, ("",))[0] == "passed":
                differ += 1
                print(f"{way}: {name}\n    {' '.join(said.split())[:300]}")
        missing = () if options.direct and options.only else sorted(name for name, (outcome, _) in direct.items() if outcome == "passed" and name not in results)
        for name in missing:
            differ += 1
            print(f"{way}: {name}\n    did not finish")
    if not direct:
        fail("no tests ran")
    sys.exit(1 if differ else 0)
