"""Runs an application's programs as if its packages were installed."""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from lib.suites import run

# This limit only ends a step that hangs.
TIMEOUT = 300


class StepError(Exception):
    """The application or the pooler did not do what it should."""


def wait_until(condition: Callable[[], object], subject: str) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        if time.monotonic() > deadline:
            raise StepError(f"timed out waiting for {subject}")
        time.sleep(0.1)


def kill_group(process: subprocess.Popen[str]) -> None:
    # The ID of a process that has been reaped may belong to another one.
    if process.returncode is None:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


class Sandbox(contextlib.ExitStack):
    """A directory with processes and mounts, which end when the sandbox closes."""

    def __init__(self, directory: Path) -> None:
        super().__init__()
        directory.mkdir(parents=True)
        shutil.chown(directory, "postgres")
        self.directory, self.log = directory, directory / "log"
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(directory), "LANG": "C.UTF-8", "TZ": "UTC"}
        if transport := os.environ.get("DCP_TRANSPORT"):
            self.environment["DCP_TRANSPORT"] = transport

    def overlay(self, packages: Path) -> None:
        """Lays unpacked Debian packages over the system's directories. Writes go to the sandbox's directory."""
        for name in ("usr", "etc", "var"):
            lower, upper, work = packages / name, self.directory / "changes" / name, self.directory / "overlay" / name
            for path in (lower, upper, work):
                path.mkdir(parents=True, exist_ok=True)
            options = f"lowerdir={lower}:/{name},upperdir={upper},workdir={work}"
            run(["mount", "-t", "overlay", "-o", options, "overlay", f"/{name}"])
            self.callback(run, ["umount", "--lazy", f"/{name}"])
        self.write("/etc/hosts", f"127.0.0.1 localhost {socket.gethostname()}")

    def write(self, name: str, *lines: str) -> Path:
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("".join(f"{line}\n" for line in lines))
        return path

    def start(self, *command: object, user: str | None = None, piped: bool = False) -> subprocess.Popen[str]:
        with self.log.open("a") as log:
            process = subprocess.Popen(
                [str(word) for word in command],
                cwd=self.directory,
                env=self.environment,
                user=user,
                stdin=subprocess.PIPE if piped else subprocess.DEVNULL,
                stdout=subprocess.PIPE if piped else log,
                stderr=log,
                text=True,
                start_new_session=True,
            )
        self.callback(kill_group, process)
        return process

    def run(self, *command: object, user: str | None = None) -> str:
        process = self.start(*command, user=user, piped=True)
        output, _ = process.communicate(timeout=TIMEOUT)
        if process.returncode:
            raise self.error(f"{command[0]} exited with {process.returncode}: {output[-400:]}")
        return output

    def serve(self, port: int, *command: object, user: str | None = None) -> subprocess.Popen[str]:
        """Starts a server, and waits until it listens."""
        process = self.start(*command, user=user)

        def listens() -> bool:
            if process.poll() is not None:
                raise self.error(f"{command[0]} exited with {process.returncode}")
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        wait_until(listens, str(command[0]))
        return process

    def error(self, message: str) -> StepError:
        return StepError(f"{message} {self.log.read_text(errors='replace')[-600:]}")
