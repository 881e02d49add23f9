"""The drivers, and the installation of their workers in artifacts/commit-safety."""

import shutil
import subprocess
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

from lib.suites import ROOT, build_csharp, fail, run

from .links import Link
from .workload import SCRIPTS, WITH_SAVEPOINTS, Program

SOURCES, BUILT = Path(__file__).with_name("workers"), Path(ROOT, "artifacts", "commit-safety")
PYTHON_PACKAGES = ("python=3.11", "psycopg=3.3.3", "psycopg-pool=3.3.0", "asyncpg=0.31.0", "sqlalchemy=2.1.3")
SYSTEM_JARS = [f"/usr/share/java/{name}.jar" for name in ("HikariCP", "slf4j-api", "slf4j-nop")]
CLASS_PATH = ":".join([f"{BUILT}/pgjdbc.jar", *SYSTEM_JARS, str(BUILT)])

# The size of each driver's pool.
PLACES = 3

PYTHON = (f"{BUILT}/python/bin/python", "-B")
JAVA = ("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx128m", "-cp", CLASS_PATH, "Worker")


def require(package: str, *command: str) -> None:
    """Fails unless the command succeeds."""
    if not shutil.which(command[0]) or subprocess.run(command, capture_output=True, check=False).returncode:
        fail(f"commit-safety: please install {package}")


def is_outdated(product: str, source: Path) -> bool:
    return not (BUILT / product).exists() or (BUILT / product).stat().st_mtime < source.stat().st_mtime


def install_python() -> None:
    prefix = BUILT / "python"
    if not all(any(prefix.glob(f"conda-meta/{package.replace('=', '-')}*.json")) for package in PYTHON_PACKAGES):
        require("micromamba", "micromamba", "--version")
        channel = ("--override-channels", "--channel", "conda-forge")
        run(["micromamba", "create", "--yes", "--prefix", str(prefix), *channel, *PYTHON_PACKAGES])


def install_node() -> None:
    require("Node.js and npm", "npm", "--version")
    manifest = SOURCES / "package.json"
    if is_outdated("package-lock.json", manifest):
        shutil.copy(manifest, BUILT)
        run(["npm", "install", "--no-audit", "--no-fund", "--ignore-scripts"], cwd=BUILT)
    for worker in SOURCES.glob("*.mjs"):
        shutil.copy(worker, BUILT)


def install_rails() -> None:
    if not (BUILT / "rails" / "ruby").exists():
        require(f"Ruby with Active Record as {BUILT}/rails/ruby", "apt-get", "--version")
        # Debian 12 lacks the versions that reconnect and repeat a failed BEGIN.
        run([f"{ROOT}/bench/lib/fetch", "rails", f"{BUILT}/rails"])


def install_dotnet() -> None:
    require("the .NET SDK", "dotnet", "--version")
    if is_outdated("dotnet/worker.dll", SOURCES / "worker.cs"):
        build_csharp(shutil.copy(SOURCES / "worker.cs", BUILT), "dotnet")


def install_java() -> None:
    require("default-jdk-headless", "javac", "-version")
    require("libhikaricp-java and libslf4j-java", "ls", *SYSTEM_JARS)
    jar = BUILT / "pgjdbc.jar"
    if not jar.exists():
        require(f"pgjdbc as {jar}", "apt-get", "--version")
        # Debian's stable releases lack the versions that send BEGIN as a request of its own.
        run([f"{ROOT}/bench/lib/fetch", "pgjdbc", str(BUILT)])
    if is_outdated("Worker.class", SOURCES / "Worker.java"):
        run(["javac", "-cp", CLASS_PATH, "-d", str(BUILT), str(SOURCES / "Worker.java")])


def require_php() -> None:
    require("php-cli and php-pgsql", "php", "--ri", "pdo_pgsql")


def require_perl() -> None:
    require("libdbd-pg-perl", "perl", "-MDBD::Pg", "-e", "")


@dataclass(frozen=True)
class Driver:
    name: str
    command: Sequence[str]
    placeholder: str
    install: Callable[[], None]
    programs: Sequence[Program] = WITH_SAVEPOINTS
    is_concurrent: bool = True  # otherwise each client needs its own process
    survives_lost_cancel: bool = True
    clients: int = PLACES
    endings: Sequence[str] = ("autocommit", "commit", "rollback")  # of the programs that it runs
    link: Link = Link.LOCAL


# A busy service has more clients than its pool has places.
BUSY = 3 * PLACES
ASYNCPG = (*PYTHON, f"{SOURCES}/with_asyncpg.py")
POSTGRES_JS = ("node", f"{BUILT}/postgres.mjs")
RUBY = f"{BUILT}/rails/ruby"

DRIVERS = (
    Driver("psycopg", (*PYTHON, f"{SOURCES}/with_psycopg.py"), "%s", install_python),
    Driver("sqlalchemy", (*PYTHON, f"{SOURCES}/with_sqlalchemy.py"), ":token", install_python),
    # asyncpg 0.31 waits forever if its connection closes after a cancel request, even without a pooler.
    Driver("asyncpg", ASYNCPG, "$1", install_python, survives_lost_cancel=False),
    Driver("node-postgres", ("node", f"{BUILT}/worker.mjs"), "$1", install_node),
    Driver("npgsql", ("dotnet", f"{BUILT}/dotnet/worker.dll"), "$1", install_dotnet),
    Driver("pgjdbc", (*JAVA, "never"), "?", install_java),
    Driver("pgjdbc-autosave", (*JAVA, "always"), "?", install_java),
    Driver("pdo", ("php", f"{SOURCES}/worker.php"), "?", require_php, is_concurrent=False),
    Driver("dbd-pg", ("perl", f"{SOURCES}/worker.pl"), "?", require_perl, is_concurrent=False),
    Driver("psql", (*PYTHON, f"{SOURCES}/with_psql.py"), ":'token'", install_python, SCRIPTS),
)
# These run only during planned events. Some of them do not recover from an accident, even without a pooler.
PLANNED_DRIVERS = (
    Driver("drizzle", ("node", f"{BUILT}/drizzle.mjs"), "$1", install_node, clients=BUSY, endings=["commit"]),
    Driver("postgres.js-3", (*POSTGRES_JS, "postgres-3"), "$1", install_node, clients=BUSY),
    Driver("postgres.js-4", (*POSTGRES_JS, "postgres-4"), "$1", install_node, clients=BUSY),
    Driver("psycopg-pipeline", (*PYTHON, f"{SOURCES}/with_psycopg.py", "pipeline"), "%s", install_python),
    Driver("active-record", (RUBY, f"{SOURCES}/worker.rb"), "$1", install_rails, endings=["commit"]),
    Driver("postgres_fdw", (*PYTHON, f"{SOURCES}/with_fdw.py"), "%s", install_python),
    Driver("asyncpg-slow-reader", ASYNCPG, "$1", install_python, link=Link.SLOW),
    # At this distance, a transaction can outlast the last second of shutdown_timeout.
    Driver("asyncpg-120-ms-away", ASYNCPG, "$1", install_python, link=Link.FAR, endings=["autocommit"]),
)


def install(drivers: Iterable[Driver]) -> None:
    BUILT.mkdir(parents=True, exist_ok=True)
    for step in dict.fromkeys(driver.install for driver in drivers):
        step()
