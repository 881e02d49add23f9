"""The drivers, and the installation of their workers in artifacts/tls-sweep."""

import shutil
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from lib.commit_safety.drivers import PYTHON, install_python
from lib.suites import ROOT, build_csharp, fail, run

SOURCES, ARTIFACTS = Path(__file__).with_name("workers"), Path(ROOT, "artifacts")
BUILT = ARTIFACTS / "tls-sweep"
# Newer versions of libpq tolerate records that make this one hang.
OLD_LIBPQ, NEW_LIBPQ = 14, 18


@dataclass(frozen=True)
class Driver:
    name: str
    # Installs the worker, and returns its command.
    prepare: Callable[[], Sequence[str]]
    has_direct_tls: bool = True


def installed(path: str) -> Path:
    if not (ARTIFACTS / path).exists():
        fail(f"artifacts/{path} is missing: run tests/install local")
    return ARTIFACTS / path


def with_libpq(version: int, *command: str) -> list[str]:
    return ["env", f"LD_PRELOAD={installed(f'postgres/{version}/lib/libpq.so.5')}", *command]


def libpq_driver(name: str, version: int, *command: str) -> Driver:
    return Driver(f"{name}-{version}", lambda: with_libpq(version, *command), has_direct_tls=version >= 17)


def prepare_node() -> list[str]:
    return ["env", f"NODE_PATH={installed('node/node_modules')}", "node", f"{SOURCES}/worker.cjs"]


def prepare_pgjdbc() -> list[str]:
    # Debian's stable release has no direct TLS.
    if not (BUILT / "pgjdbc.jar").exists():
        run([f"{ROOT}/bench/lib/fetch", "pgjdbc", str(BUILT)])
    run(["javac", "-cp", "pgjdbc.jar", "-d", ".", f"{SOURCES}/Worker.java"], cwd=BUILT)
    return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{BUILT}/pgjdbc.jar:{BUILT}", "Worker"]


def prepare_npgsql() -> list[str]:
    BUILT.mkdir(parents=True, exist_ok=True)
    build_csharp(shutil.copy2(SOURCES / "worker.cs", BUILT), "dotnet")
    return ["dotnet", f"{BUILT}/dotnet/worker.dll"]


def prepare_asyncpg() -> list[str]:
    install_python()
    return [*PYTHON, f"{SOURCES}/asyncpg_worker.py"]


LIBPQ_WORKER = ("/usr/bin/python3", f"{SOURCES}/libpq_worker.py")
DRIVERS = (
    libpq_driver("libpq", OLD_LIBPQ, *LIBPQ_WORKER, "blocking"),
    libpq_driver("psycopg", OLD_LIBPQ, *LIBPQ_WORKER, "psycopg"),
    libpq_driver("ruby-pg", OLD_LIBPQ, "ruby", f"{SOURCES}/worker.rb"),
    libpq_driver("libpq", NEW_LIBPQ, *LIBPQ_WORKER, "blocking"),
    libpq_driver("psycopg", NEW_LIBPQ, *LIBPQ_WORKER, "psycopg"),
    Driver("node-postgres", prepare_node),
    Driver("pgjdbc", prepare_pgjdbc),
    Driver("npgsql", prepare_npgsql),
    Driver("asyncpg", prepare_asyncpg),
)
