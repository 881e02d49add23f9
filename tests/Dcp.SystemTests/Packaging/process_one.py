"""Runs the image with its own process 1, and prints what commands in the container find."""

import subprocess

import psycopg
import sandbox

URL = "postgresql://app:secret@db/app"
CONFIG = """
[databases]
app = host=db
failing = host=db user=app password_command=/conf/fail
[pgbouncer]
listen_addr = *
listen_port = 7000
auth_file = /etc/dcp/userlist.txt
"""
FILES = {
    "/conf/dcp.ini": (CONFIG, 0o644),
    "/conf/other.ini": (CONFIG.replace("7000", "7001"), 0o644),
    "/conf/fail": ("#!/bin/sh\nsleep 0.1 >&- 2>&- &\nexit 7\n", 0o755),
    "/etc/dcp/userlist.txt": ('"app" "secret"\n', 0o644),
    # bench/docker tries the real one.
    "/docker-init": ('#!/bin/sh\n"$@"\nexit\n', 0o755),
}


def start(*command: str, wrapper: list[str] | None = None, writable: list[str] | None = None) -> sandbox.Container:
    container = sandbox.Container({}, FILES, list(command), writable=writable, wrapper=wrapper or [])
    container.wait_for_log("process up")
    return container


def serve(container: sandbox.Container, enter: list[str], *arguments: str) -> str:
    """Starts another dcp, and returns the outcome."""
    words = [*enter, "dcp", "serve", *arguments]
    process = subprocess.Popen(words, env=container.variables, stderr=subprocess.PIPE, text=True)
    success, log = "takeover is complete" if "-R" in arguments else "process up", ""
    for line in process.stderr or []:
        if success in line:
            return success
        log += line
    return "refused" if "container would end" in log else log


def wait_until_ready(container: sandbox.Container) -> None:
    sandbox.until(lambda: container.execute("dcp", "ready").returncode == 0, lambda: container.log)


def find(container: sandbox.Container) -> str:
    wait_until_ready(container)
    settings = {row["key"]: row["value"] for row in container.show("CONFIG")}
    return f"port {settings['listen_port']} in {settings['unix_socket_dir']}"


def reap_orphans(container: sandbox.Container) -> None:
    script = "for _ in 1 2 3 4 5; do sleep 0.2 & echo /proc/$!; done"
    orphans = container.execute("sh", "-c", script).stdout.split()
    assert len(orphans) == 5
    sandbox.until(lambda: not container.execute("ls", "-d", *orphans).stdout, "the end of the zombies")


def try_process_one() -> None:
    container = start("serve", "/conf/dcp.ini")
    print("-R as process 1:", serve(container, container.enter, "-R", "/conf/dcp.ini"))
    print("a second dcp:", serve(container, container.enter, "/conf/other.ini"))
    print("serve FILE:", find(container))
    print("--config wins:", "7001" in container.execute("dcp", "admin", "-c", "/conf/other.ini", "SHOW CONFIG").stdout)
    print("top exits with", container.execute("dcp", "top", "--once").returncode)
    reap_orphans(container)
    try:
        sandbox.connect(container.address, 7000, dbname="failing", connect_timeout=120).execute("SELECT 1")
    except psycopg.Error:
        container.wait_for_log("fail exited with status 7")
        print("a password command keeps its exit status")
    print("-R from another container:", serve(container, container.enter_as_neighbor, "-R", "/conf/dcp.ini"))


def try_supervisor() -> None:
    container = start("supervise", "/conf/dcp.ini")
    reap_orphans(container)
    container.execute("pkill", "-KILL", "-P", "1")
    sandbox.until(lambda: container.log.count("process up") == 2, lambda: container.log)
    container.wait_for_log("exited with code 137")
    print("supervise, after a crash:", find(container))


def try_wrappers() -> None:
    container = start("serve", URL, wrapper=["/docker-init"])
    print("-R under --init:", serve(container, container.enter, "-R", URL))
    print("serve URL:", find(container))
    for name, wrapper in {
        "a script": ["sh", "-c", '"$@"; sleep 999', "sh"],
        "--init, as a daemon": ["/docker-init", "sh", "-c", '("$@" &); sleep 999', "sh"],
    }.items():
        container = start("serve", URL, wrapper=wrapper)
        print(f"-R under {name}: {serve(container, container.enter, '-R', URL)}, {find(container)}")


def try_read_only_roots() -> None:
    for writable in (["/run/dcp", "/tmp"], ["/tmp"]):
        print(f"the example with {' and '.join(writable)}:", find(start("serve", writable=writable)))
    wait_until_ready(start("serve", "/conf/dcp.ini", writable=["/dev/shm"]))
    container = start("serve", "/conf/dcp.ini", writable=[])
    print("without a writable directory:", *sandbox.connect(container.address, 7000).execute("SELECT 'ok'").fetchone())


sandbox.start()
try_process_one()
try_supervisor()
try_wrappers()
try_read_only_roots()
