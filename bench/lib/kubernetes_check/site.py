"""A namespace with the things that docs/kubernetes.md expects, in which one event installs dcp."""

import base64
import json
import re
import subprocess
import time
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import psycopg

from .database import PASSWORD, Database
from .rig.api import Json
from .rig.host import NODE, TOP
from .rig.kubelet import Kubelet
from .rig.pod import Pod

# The manual has 45, 45 and 30 seconds.
NOTICE, TRANSACTIONS, LIFETIME = 8, 8, 3


class FailedError(Exception):
    """An event cannot continue."""


@dataclass(frozen=True)
class Cluster:
    kubelet: Kubelet
    database: Database
    source: Path  # the checkout with the chart, the manifests and the manual
    released_chart: Path


def wait_for(what: str, condition: Callable[[], object], seconds: int = 90) -> None:
    ends_at = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > ends_at:
            raise FailedError(f"waited {seconds} s in vain for {what}")
        time.sleep(0.2)


class Site:
    def __init__(self, cluster: Cluster, namespace: str) -> None:
        self.cluster, self.namespace = cluster, namespace
        self.host = f"dcp.{namespace}.svc.cluster.local"
        self.chart = cluster.source / "packaging/helm/dcp"
        self.failures: list[str] = []
        self.notes: list[str] = []
        self.kubectl(f"create namespace {namespace}")
        self.kubectl(f"label namespace {namespace} pod-security.kubernetes.io/enforce=restricted")
        self.kubectl("create secret tls dcp-tls --cert dcp.crt --key dcp.key")
        self.kubectl("create secret generic postgres-ca --from-file ca.crt")
        self.create({"apiVersion": "v1", "kind": "Service", "spec": {"ports": [{"port": 5432}]}}, "postgres")
        endpoints = {"addressType": "IPv4", "endpoints": [{"addresses": [NODE]}], "ports": [{"port": 5432}]}
        labels = {"kubernetes.io/service-name": "postgres"}
        self.create({"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", **endpoints}, "postgres", labels)
        manual = (cluster.source / "docs/kubernetes.md").read_text()
        (TOP / "values.yaml").write_text(manual.split("```yaml\n")[1].split("```")[0])

    def expect(self, condition: object, failure: str) -> None:
        if not condition:
            self.failures.append(failure)

    def run(self, program: str, words: list[str], text: str = "") -> str:
        command = [program, "--namespace", self.namespace, *words]
        result = subprocess.run(command, input=text, capture_output=True, text=True, check=False)
        if result.returncode:
            raise FailedError(f"{program} {words[0]}: {' '.join(result.stderr.split())}")
        return result.stdout

    def kubectl(self, words: str) -> str:
        return self.run("kubectl", words.split())

    def helm(self, words: str) -> str:
        return self.run("helm", words.split())

    def get(self, name: str) -> Json:
        found: Json = json.loads(self.kubectl(f"get {name} --output json"))
        return found

    def create(self, body: Json, name: str, labels: Json | None = None) -> None:
        metadata = {"name": name, "labels": labels}
        self.run("kubectl", ["create", "--filename", "-"], json.dumps(body | {"metadata": metadata}))

    def install(self, options: str = "", replicas: int = 3, is_released: bool = False) -> None:
        """Installs the chart with the manual's values and shorter periods."""
        chart, tag = (self.cluster.released_chart, "released") if is_released else (self.chart, "new")
        periods = f"shutdown.notice={NOTICE},shutdown.transactions={TRANSACTIONS}"
        self.helm(f"install dcp {chart} --values values.yaml --set image.tag={tag},{periods} {options}")
        self.settle(replicas)

    def upgrade(self, options: str) -> None:
        self.helm(f"upgrade dcp {self.chart} --reuse-values {options}")

    def evict(self, pod: Pod) -> None:
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod.name}}
        self.run("kubectl", ["create", "--raw", f"{pod.path}/eviction", "--filename", "-"], json.dumps(eviction))
        wait_for("the eviction", lambda: pod.grace_seconds is not None)

    def settle(self, replicas: int) -> None:
        """Waits until only this many pods run, and the Service leads to them."""
        wait_for(f"{replicas} pods", lambda: len(self.running_pods) == len(self.ready_pods) == replicas)
        wait_for("a login", lambda: not self.try_login())

    def try_login(self, **options: object) -> str:
        """Returns the error, if any."""
        try:
            with self.connect(**options) as connection:
                connection.execute("select 1")
        except psycopg.Error as error:
            return " ".join(str(error).split())
        return ""

    def connect(self, **options: object) -> psycopg.Connection:
        defaults = {"host": self.host, "port": 6432, "user": "app", "dbname": "app", "password": PASSWORD}
        return psycopg.connect(**(defaults | options), autocommit=True, connect_timeout=10)

    @property
    def pods(self) -> list[Pod]:
        """All pods of dcp that this site has had."""
        pods = [pod for pod in self.cluster.kubelet.pods if pod.namespace == self.namespace]
        return [pod for pod in pods if pod.spec["containers"][0]["name"] == "dcp"]

    @property
    def running_pods(self) -> list[Pod]:
        return [pod for pod in self.pods if pod.is_running]

    @property
    def ready_pods(self) -> list[Pod]:
        return [pod for pod in self.running_pods if pod.is_ready and pod.grace_seconds is None]

    def read_limit(self) -> int:
        """Adds up the shares of max_host_connections that the ready pods report."""
        keys = self.cluster.kubelet.api.objects["secrets", self.namespace, "dcp-keys"]["data"]
        headers = {"Authorization": f"Bearer {base64.b64decode(keys['metrics-token']).decode()}"}
        total = 0
        for pod in self.ready_pods:
            request = urllib.request.Request(f"http://{pod.sandbox.address}:8404/metrics", headers=headers)
            with urllib.request.urlopen(request, timeout=30) as response:
                total += sum(map(int, re.findall(rb"(?m)^dcp_host_connection_limit\{.*\} (\d+)$", response.read())))
        return total

    def close(self) -> None:
        killed = [pod for pod in self.pods if any(container.was_killed for container in pod.containers)]
        self.expect(not killed, f"pods that ended by SIGKILL: {len(killed)}")
        self.kubectl("uncordon --selector kubernetes.io/hostname")
        self.kubectl("delete deployments,replicasets,jobs,pods --all --force --grace-period 0")
        wait_for("the end of all pods", lambda: not self.running_pods)
