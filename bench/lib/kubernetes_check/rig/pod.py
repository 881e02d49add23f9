"""The life of a pod, from its network to its deletion. Init containers, lifecycle hooks and envFrom are missing."""

import signal
import time
import urllib.error
from contextlib import suppress

from .api import Api, Json
from .container import Container, Image, Sandbox
from .host import NODE, TOP, log, resolv_conf, shell, timestamp
from .volumes import MissingError, Volumes

# A changed ConfigMap or Secret reaches a pod after this time. A kubelet needs 60 to 90 seconds.
SYNC_SECONDS = 2


class Pod:
    def __init__(self, api: Api, images: dict[str, Image], pod: Json, number: int) -> None:
        self.api, self.images, self.spec = api, images, pod["spec"]
        self.namespace, self.name, self.uid = (pod["metadata"][key] for key in ("namespace", "name", "uid"))
        self.path = f"/api/v1/namespaces/{self.namespace}/pods/{self.name}"
        directory = TOP / "pods" / f"{self.namespace}.{self.name}"
        self.sandbox = Sandbox(self.name, f"pod{number}", f"10.77.0.{number}", directory, self.spec)
        self.volumes = Volumes(api, pod, directory / "volumes")
        self.containers: list[Container] = []
        self.statuses: list[Json] = []
        self.is_ready, self.ready_changed_at = False, timestamp()

    @property
    def is_running(self) -> bool:
        return any(container.is_running for container in self.containers)

    @property
    def grace_seconds(self) -> int | None:
        """None until the pod is deleted, and 0 after a forced deletion."""
        metadata = (self.api.find("pods", self.namespace, self.name) or {}).get("metadata", {})
        return metadata.get("deletionGracePeriodSeconds") if metadata.get("uid") == self.uid else 0

    def live(self) -> None:
        self.create_sandbox()
        while self.grace_seconds is None and not self.try_start():
            time.sleep(0.5)
        syncs_at = time.monotonic() + SYNC_SECONDS
        while self.is_running or (self.grace_seconds is None and self.spec["restartPolicy"] == "Always"):
            for container in self.containers:
                self.supervise(container)
            if self.grace_seconds is None and time.monotonic() > syncs_at:
                syncs_at = time.monotonic() + SYNC_SECONDS
                with suppress(MissingError):
                    self.volumes.sync()
            self.report("Running")
            time.sleep(0.1)
        log(f"{self.name} has ended")
        self.report("Failed" if any(container.process.returncode for container in self.containers) else "Succeeded")
        shell(f"ip link delete {self.sandbox.link}; ip netns delete {self.sandbox.link}")
        while self.grace_seconds is None:
            time.sleep(0.5)
        self.call(self.path, "DELETE", {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})

    def create_sandbox(self) -> None:
        link, address, directory = self.sandbox.link, self.sandbox.address, self.sandbox.directory
        directory.mkdir(parents=True)
        (directory / "resolv.conf").write_text(resolv_conf(self.namespace))
        (directory / "hosts").write_text(f"127.0.0.1 localhost\n{address} {self.name}\n")
        shell(f"""
            ip netns add {link}
            ip link add {link} master pods up type veth peer eth0 netns {link}
            ip -n {link} link set lo up
            ip -n {link} link set eth0 up
            ip -n {link} address add {address}/24 dev eth0
            ip -n {link} route add default via {NODE}""")

    def try_start(self) -> bool:
        try:
            self.volumes.sync()
            variables = [self.volumes.read_variables(spec) for spec in self.spec["containers"]]
        except MissingError:
            return False
        self.containers = [
            Container(spec, self.images[spec["image"]], self.sandbox, own_variables)
            for spec, own_variables in zip(self.spec["containers"], variables, strict=True)
        ]
        return True

    def supervise(self, container: Container) -> None:
        grace_seconds = self.grace_seconds
        if grace_seconds == 0:
            container.send(container.process, signal.SIGKILL)
        elif grace_seconds is not None:
            container.stop(grace_seconds)
        elif (
            self.spec["restartPolicy"] == "Always"
            and not container.is_running
            and time.monotonic() > container.restarts_at
        ):
            container.restart_count += 1
            container.start()

    def report(self, phase: str) -> None:
        statuses = [container.describe() for container in self.containers]
        if phase == "Running" and statuses == self.statuses:
            return
        self.statuses = statuses
        is_ready = bool(statuses) and all(status["ready"] for status in statuses)
        if is_ready != self.is_ready:
            self.is_ready, self.ready_changed_at = is_ready, timestamp()
            log(f"{self.name} is {'ready' if is_ready else 'not ready'}")
        condition = {"status": str(is_ready), "lastTransitionTime": self.ready_changed_at}
        status = {
            "phase": phase,
            "hostIP": NODE,
            "podIP": self.sandbox.address,
            "podIPs": [{"ip": self.sandbox.address}],
            "conditions": [condition | {"type": kind} for kind in ("Ready", "ContainersReady")],
            "containerStatuses": statuses,
        }
        self.call(f"{self.path}/status", "PATCH", {"metadata": {"uid": self.uid}, "status": status})

    def call(self, path: str, method: str, body: Json) -> None:
        try:
            self.api.open(path, method, body).close()
        except urllib.error.HTTPError as error:
            # The pod may be gone already.
            if error.code not in (404, 409):
                raise RuntimeError(f"{self.name}: {error.read()!r}") from error
