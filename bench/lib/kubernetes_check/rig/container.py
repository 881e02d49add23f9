"""A process 1 with the root, user, variables, mounts and probes of its specification.

It has no cgroup, so `resources` has no effect. Its seccomp filter only forbids io_uring.
"""

import ctypes
import json
import os
import shlex
import shutil
import signal
import struct
import subprocess
import time
import urllib.request
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from lib.suites import ROOT

from .api import Json
from .host import TOP, in_thread, log, shell, timestamp

PRCTL, PR_SET_SECCOMP, SECCOMP_MODE_FILTER = ctypes.CDLL(None).prctl, 22, 2
# Loads the call's number, returns EPERM if it is io_uring_setup (425), and allows all others.
FILTER = struct.pack("HBBI" * 4, 0x20, 0, 0, 0, 0x15, 0, 1, 425, 6, 0, 0, 0x50001, 6, 0, 0, 0x7FFF0000)


def forbid_io_uring() -> None:
    """Applies the part of the RuntimeDefault profile that matters to dcp."""
    steps = ctypes.create_string_buffer(FILTER)
    PRCTL(PR_SET_SECCOMP, ctypes.c_ulong(SECCOMP_MODE_FILTER), struct.pack("HP", 4, ctypes.addressof(steps)))


@dataclass(frozen=True)
class Image:
    root: Path
    config: Json

    @staticmethod
    def build(name: str, program: str, *options: str) -> "Image":
        """Makes the files of dcp's image around a program."""
        source, root = Path(ROOT, "packaging/image"), TOP / "images" / name
        subprocess.run([source / "root", *options, program, root], check=True)
        shell(f"cd {root}; mkdir proc dev; touch etc/resolv.conf etc/hosts")
        return Image(root, json.loads((source / "config.json").read_text()))


@dataclass(frozen=True)
class Sandbox:
    """The things that the containers of a pod share."""

    name: str
    link: str
    address: str
    directory: Path
    spec: Json


class Container:
    def __init__(self, spec: Json, image: Image, sandbox: Sandbox, variables: dict[str, str]) -> None:
        self.spec, self.image, self.sandbox = spec, image, sandbox
        self.variables = dict(line.split("=", 1) for line in image.config["Env"]) | variables
        self.name = f"{sandbox.name}/{spec['name']}"
        self.log_path = sandbox.directory / f"{spec['name']}.log"
        self.is_ready, self.was_killed, self.restart_count = False, False, 0
        self.start()

    def start(self) -> None:
        enter = f"{shutil.which('nsenter')} --net=/run/netns/{self.sandbox.link}"
        unshare = f"{shutil.which('unshare')} --mount --pid --kill-child"
        with self.log_path.open("a") as output:
            self.process = subprocess.Popen(
                [*enter.split(), *unshare.split(), "/bin/sh", "-ec", self.write_script()],
                env=self.variables,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                preexec_fn=forbid_io_uring,
            )
        self.is_ready, self.is_stopping = False, False
        self.started_at, self.restarts_at = timestamp(), time.monotonic() + 10
        log(f"{self.name} starts as {self.sandbox.address}")
        in_thread(self.start_probes)

    def write_script(self) -> str:
        root, directory, mount = self.image.root, self.sandbox.directory, shutil.which("mount")
        lines = [
            f"{mount} --bind {root} {root}",
            f"{mount} --rbind /dev {root}/dev",
            f"{mount} -t proc proc {root}/proc",
        ]
        lines += [f"{mount} --bind {directory}/{name} {root}/etc/{name}" for name in ("resolv.conf", "hosts")]
        for volume in self.spec.get("volumeMounts", []):
            place, mode = Path(f"{root}{volume['mountPath']}"), "ro" if volume.get("readOnly") else "rw"
            place.mkdir(parents=True, exist_ok=True)
            lines.append(f"{mount} --bind -o {mode} {directory}/volumes/{volume['name']} {place}")
        # Containers share their image's files, so none may write to them.
        lines.append(f"{mount} -o remount,bind,ro {root}")
        command, config = self.spec.get("command"), self.image.config
        words = (command or config["Entrypoint"]) + self.spec.get("args", [] if command else config["Cmd"])
        user = "{runAsUser}:{runAsGroup}".format(**self.sandbox.spec["securityContext"])
        return "\n".join([*lines, f"exec {shutil.which('chroot')} --userspec={user} {root} {shlex.join(words)}"])

    @property
    def is_running(self) -> bool:
        return self.process.poll() is None

    def describe(self) -> Json:
        is_running = self.is_running
        running, terminated = {"startedAt": self.started_at}, {"exitCode": self.process.returncode}
        return {
            "name": self.spec["name"],
            "image": self.spec["image"],
            "imageID": "",
            "ready": self.is_ready and is_running,
            "restartCount": self.restart_count,
            "state": {"running": running} if is_running else {"terminated": terminated},
        }

    def stop(self, grace_seconds: int) -> None:
        """Sends SIGTERM, and SIGKILL at the end of the grace period."""
        process = self.process

        def work() -> None:
            self.send(process, signal.SIGTERM)
            try:
                process.wait(grace_seconds)
            except subprocess.TimeoutExpired:
                self.was_killed = True
                self.send(process, signal.SIGKILL)

        if not self.is_stopping:
            self.is_stopping = True
            in_thread(work)

    def send(self, process: subprocess.Popen[bytes], number: signal.Signals) -> None:
        """Signals the container's process 1, which is the child of unshare."""
        with suppress(FileNotFoundError, ProcessLookupError):
            for pid in Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split():
                log(f"{self.name} gets {number.name}")
                os.kill(int(pid), number)

    def start_probes(self) -> None:
        process = self.process
        self.keep_probing("startupProbe", process)
        self.is_ready = "readinessProbe" not in self.spec
        in_thread(lambda: self.keep_probing("livenessProbe", process))
        self.keep_probing("readinessProbe", process)

    def keep_probing(self, kind: str, process: subprocess.Popen[bytes]) -> None:
        """A kubelet also asks a terminating container for its readiness."""
        probe, failures = self.spec.get(kind), 0
        while probe and process.poll() is None:
            failures = 0 if self.passes(probe) else failures + 1
            has_failed = failures >= probe["failureThreshold"]
            if kind == "readinessProbe":
                self.is_ready = not failures or (self.is_ready and not has_failed)
            elif kind == "startupProbe" and not failures:
                return
            elif has_failed:
                self.stop(self.sandbox.spec["terminationGracePeriodSeconds"])
            time.sleep(probe["periodSeconds"])

    def passes(self, probe: Json) -> bool:
        action = probe["httpGet"]
        port = next(port["containerPort"] for port in self.spec["ports"] if port["name"] == action["port"])
        url = f"http://{self.sandbox.address}:{port}{action['path']}"
        try:
            with urllib.request.urlopen(url, timeout=probe["timeoutSeconds"]):
                return True
        except OSError:
            return False
