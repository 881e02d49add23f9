"""Starts the real parts of the cluster."""

import json
import subprocess
import time

from .api import CERTIFICATE, SERVER, TOKEN, Api
from .host import NODE, PODS, SERVICES, TOP, shell

PACKAGES = ("kubernetes=1.34.3", "kubernetes-helm=4.2.0", "etcd=3.4.16", "coredns=1.8.4")
NODES = ("node1", "node2", "node3")
KUBELET_PORT = 10250
CONTROLLERS = "deployment,replicaset,endpointslice,disruption,job,garbagecollector"
ETCD = "http://127.0.0.1:2379"

# The template answers names outside the cluster, which would otherwise wait for a name server.
COREFILE = f""". {{
    bind {NODE}
    kubernetes cluster.local {{
        kubeconfig kubeconfig here
    }}
    template ANY ANY . {{
        match ^[^.]*[.]$
        rcode NXDOMAIN
        fallthrough
    }}
    cache 30
}}"""


def start_daemon(command: str) -> subprocess.Popen[bytes]:
    words = command.split()
    with (TOP / f"{words[0]}.log").open("w") as log:
        return subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def write_credentials() -> None:
    shell("openssl ecparam -genkey -noout -name prime256v1 -out accounts.key")
    (TOP / "tokens").write_text(f"{TOKEN},admin,admin,system:masters\n")
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "here",
        "clusters": [{"name": "here", "cluster": {"server": SERVER, "certificate-authority": str(CERTIFICATE)}}],
        "users": [{"name": "here", "user": {"token": TOKEN}}],
        "contexts": [{"name": "here", "context": {"cluster": "here", "user": "here"}}],
    }
    (TOP / "kubeconfig").touch(0o600)
    (TOP / "kubeconfig").write_text(json.dumps(config))


def start_api_server() -> Api:
    start_daemon(f"etcd --data-dir=etcd --listen-client-urls={ETCD} --advertise-client-urls={ETCD}")
    server = start_daemon(f"""
        kube-apiserver --etcd-servers={ETCD} --cert-dir=certificates --token-auth-file=tokens
        --advertise-address={NODE} --service-cluster-ip-range={SERVICES} --service-account-issuer=https://localhost
        --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key
        --disable-admission-plugins=ServiceAccount,TaintNodesByCondition
        --kubelet-preferred-address-types=InternalIP""")
    while server.poll() is None:
        try:
            api = Api()
            api.open("/readyz")
            return api
        except OSError:
            time.sleep(0.5)
    raise RuntimeError((TOP / "kube-apiserver.log").read_text()[-2000:])


def add_node(api: Api, name: str) -> None:
    room = {"cpu": "8", "memory": "32Gi", "pods": "110"}
    status = {
        "capacity": room,
        "allocatable": room,
        "conditions": [{"type": "Ready", "status": "True"}],
        "addresses": [{"type": "InternalIP", "address": NODE}],
        "daemonEndpoints": {"kubeletEndpoint": {"Port": KUBELET_PORT}},
    }
    metadata = {"name": name, "labels": {"kubernetes.io/hostname": name}}
    api.open("/api/v1/nodes", "POST", {"metadata": metadata, "status": status})


def start() -> Api:
    write_credentials()
    api = start_api_server()
    for name in NODES:
        add_node(api, name)
    alone = "--kubeconfig=kubeconfig --leader-elect=false --secure-port=0"
    start_daemon(f"kube-controller-manager {alone} --controllers={CONTROLLERS}")
    start_daemon(f"kube-scheduler {alone}")
    # With these zeros, kube-proxy changes nothing outside its network namespace.
    start_daemon(f"""
        kube-proxy --kubeconfig=kubeconfig --proxy-mode=nftables --hostname-override={NODES[0]} --cluster-cidr={PODS}
        --conntrack-max-per-core=0 --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0
        --oom-score-adj=0""")
    (TOP / "Corefile").write_text(COREFILE)
    start_daemon("coredns")
    return api
