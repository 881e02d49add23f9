"""The events. Each installs dcp in a namespace of its own, and records what went wrong."""

import shutil
import time
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import psycopg

from .load import writing
from .rig.host import NODE, TOP, shell
from .site import FailedError, Site, wait_for

LIMIT, REPLICAS = 90, 3  # as in the manual
NODES = "--selector kubernetes.io/hostname"


def watch_rollout(site: Site, start: Callable[[], object]) -> None:
    """Samples the pods and the database, until the rollout is complete and the last old pod has ended."""
    wait_for("the pods to find each other", lambda: site.read_limit() == LIMIT)
    began_at, old_pods = time.monotonic(), site.running_pods
    limits, pod_counts, connection_counts = [], [], []

    def roll() -> None:
        start()
        site.kubectl("rollout status deployment/dcp --timeout 5m")
        wait_for("the end of the old pods", lambda: not any(pod.is_running for pod in old_pods))

    with writing(site), ThreadPoolExecutor() as threads:
        rollout = threads.submit(roll)
        while not rollout.done():
            ready_pods, limit = site.ready_pods, site.read_limit()
            if site.ready_pods == ready_pods:
                limits.append(limit)
            pod_counts.append(len(site.running_pods))
            connection_counts.append(site.cluster.database.count_connections())
            time.sleep(0.5)
        rollout.result()
        seconds = time.monotonic() - began_at
    limit, pods, connections = min(limits), max(pod_counts), max(connection_counts)
    site.notes.append(f"{seconds:.0f} s, up to {pods} pods and {connections} connections, ready pods' limit {limit}")
    site.expect(limit >= LIMIT * 3 / 5, f"the ready pods had only {limit} of {LIMIT} connections")
    site.expect(pods <= len(old_pods) + 2, f"{pods} pods ran at once, but the manual asks for room for two more")
    site.expect(connections <= LIMIT + LIMIT / len(old_pods), f"{connections} connections exceed one extra share")


def expect_logins_without_successor(site: Site, end_pods: Callable[[], object]) -> None:
    """Logs in for ten seconds, in which no new pod gets a node."""
    site.kubectl(f"cordon {NODES}")
    end_pods()
    errors, ends_at = [], time.monotonic() + 10
    while time.monotonic() < ends_at:
        errors.append(site.try_login())
        time.sleep(0.2)
    site.kubectl(f"uncordon {NODES}")
    refusals = [error for error in errors if error]
    site.notes.append(f"{len(refusals)} of {len(errors)} logins failed")
    site.expect(not refusals, f"a pod was still serving, but: {refusals[:1]}")


def expect_rejection(site: Site, what: str, command: Callable[[], object], reason: str) -> None:
    volumes = site.get("deployment/dcp")["spec"]["template"]["spec"]["volumes"]
    config_map = "configmap/" + volumes[0]["projected"]["sources"][0]["configMap"]["name"]
    configuration = site.get(config_map)["data"]
    try:
        command()
    except FailedError as error:
        site.expect(reason in str(error), f"{what} failed without naming {reason}: {error}")
    else:
        raise FailedError(f"{what} succeeded")
    site.expect(site.get(config_map)["data"] == configuration, f"{what} has changed the ConfigMap")


def upgrade(site: Site) -> None:
    """helm upgrade from the last release's chart and image"""
    site.install(is_released=True)
    watch_rollout(site, lambda: site.upgrade("--set image.tag=new --wait"))


def rollout(site: Site) -> None:
    """a restart of pods whose pools are full"""
    site.install(f"--set settings.default_pool_size={LIMIT},settings.min_pool_size={LIMIT}")
    watch_rollout(site, lambda: site.kubectl("rollout restart deployment/dcp"))


def session(site: Site) -> None:
    """a restart in session pooling"""
    site.install("--set replicas=1,settings.pool_mode=session,settings.default_pool_size=30", replicas=1)
    (old_pod,) = site.running_pods
    with writing(site):
        site.kubectl("rollout restart deployment/dcp")
        wait_for("the end of the old pod", lambda: not old_pod.is_running)


def settings(site: Site) -> None:
    """a misspelled setting, and then a valid one"""
    site.install()
    pods, typo = site.running_pods, "default_pool_sise"
    with writing(site):
        expect_rejection(site, "an upgrade with a typo", lambda: site.upgrade(f"--set settings.{typo}=20 --wait"), typo)
        selector = ",".join(map("=".join, site.get("service/dcp-peers")["spec"]["selector"].items()))
        site.expect(len(site.get(f"pods --selector {selector}")["items"]) == REPLICAS, "the check's pod is a peer")
        site.upgrade("--set settings.max_host_connections=60")
        wait_for("the reload", lambda: site.read_limit() == 60)
        expect_rejection(site, "a rollback to the typo", lambda: site.helm("rollback dcp 2"), typo)
    site.expect(site.pods == pods, "a setting has replaced the pods")


def abandoned(site: Site) -> None:
    """clients that give up behind a lock"""
    site.install()

    def give_up(_: int) -> None:
        with suppress(psycopg.OperationalError), site.connect() as client:
            client.pgconn.send_query(f"insert into tokens values ('{uuid.uuid4()}')".encode())
            time.sleep(0.5)
            client.close()

    with site.cluster.database.connect() as holder, holder.transaction(), ThreadPoolExecutor(15) as threads:
        holder.execute("lock tokens")
        list(threads.map(give_up, range(2 * LIMIT)))
        count = site.cluster.database.count_connections()
    site.notes.append(f"{count} connections")
    site.expect(0 < count <= LIMIT, f"the pods held {count} connections")


def scaling(site: Site) -> None:
    """scaling up, helm upgrade, and scaling down"""
    site.install("--set replicas=null", replicas=1)
    with writing(site):
        site.kubectl("scale deployment/dcp --replicas 3")
        site.upgrade("--set settings.default_pool_size=12")
        site.expect(site.get("deployment/dcp")["spec"]["replicas"] == 3, "helm upgrade has undone the scaling")
        site.settle(3)
        site.kubectl("scale deployment/dcp --replicas 2")
        site.settle(2)


def eviction(site: Site) -> None:
    """the eviction of one of three pods"""
    site.install()
    with writing(site):
        site.evict(site.ready_pods[0])
        site.settle(REPLICAS)


def only_pod(site: Site) -> None:
    """the eviction of the only pod, whose successor is late"""
    site.install("--set replicas=1,shutdown.notice=25", replicas=1)
    with writing(site):
        expect_logins_without_successor(site, lambda: site.evict(site.ready_pods[0]))
        site.settle(1)


def sidecar(site: Site) -> None:
    """an upgrade to the sidecar and the HBA file of values.yaml, a NodePort, and a Secret that comes later"""
    site.install("--set replicas=1", replicas=1)
    (old_pod,) = site.running_pods
    example = (site.chart / "values.yaml").read_text().partition("\n#\n")[2]
    (TOP / "example.yaml").write_text("".join(line[2:] for line in example.splitlines(keepends=True)))
    rules = "hostssl app app all scram-sha-256\n"
    site.create({"apiVersion": "v1", "kind": "ConfigMap", "data": {"hba.conf": rules}}, "dcp-hba")
    # The client's password now differs from the database's, which only the sidecar knows.
    values = "users.app=other,users.anna=other,tls.clientSecret=later,service.type=NodePort,minReadySeconds=0"
    site.upgrade(f"--values example.yaml --set {values},service.nodePort=30432")
    site.kubectl("create secret tls later --cert dcp.crt --key dcp.key")
    site.kubectl("rollout status deployment/dcp --timeout 90s")
    wait_for("a login at the NodePort", lambda: not site.try_login(host=NODE, port=30432, password="other"))
    wait_for("a refusal by the HBA file", lambda: "no authentication method" in site.try_login(user="anna"), 30)
    old_configuration = old_pod.volumes.contents["configuration"]["dcp.ini"]
    site.expect(b"hba" not in old_configuration, "the old pod got settings for files that it lacks")
    typo = "/etc/hba/hba.cnf"
    expect_rejection(site, "a wrong path", lambda: site.upgrade(f"--set settings.auth_hba_file={typo}"), typo)


def manifests(site: Site) -> None:
    """the plain manifests, whose pods are all deleted"""
    shutil.copytree(site.cluster.source / "packaging/kubernetes", "manifests")
    shell("openssl rand -hex 32 >manifests/peer.key")
    with (TOP / "manifests/kustomization.yaml").open("a") as file:
        file.write("images: [{name: dcp, newName: REGISTRY/dcp, newTag: new}]\n")
    site.kubectl("apply --kustomize manifests")
    site.settle(REPLICAS)
    expect_logins_without_successor(site, lambda: site.kubectl("delete pods --all --wait=false"))


EVENTS = {
    event.__name__.replace("_", "-"): event
    for event in (upgrade, rollout, session, settings, abandoned, scaling, eviction, only_pod, sidecar, manifests)
}
