"""The namespaces, the network and the directory that all parts of the cluster share."""

import os
import socket
import subprocess
import threading
import time
import traceback
from collections.abc import Callable
from pathlib import Path

TOP = Path("/run/cluster")
NODE, PODS, SERVICES = "10.77.0.1", "10.77.0.0/24", "10.78.0.0/24"
# All processes in these namespaces end with their process 1, which ends with its parent.
UNSHARE = "setpriv --pdeathsig KILL unshare --net --mount --ipc --uts --pid --kill-child --mount-proc"


def shell(script: str) -> None:
    subprocess.run(["sh", "-ec", script], check=True, stdout=subprocess.DEVNULL)


def in_thread(work: Callable[[], object]) -> None:
    """An exception ends the whole run, whose results would no longer mean anything."""

    def run() -> None:
        try:
            work()
        except Exception:
            traceback.print_exc()
            os._exit(2)

    threading.Thread(target=run, daemon=True).start()


def log(text: str) -> None:
    with (TOP / "kubelet.log").open("a") as file:
        print(time.strftime("%H:%M:%S"), text, file=file)


def timestamp() -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


def resolv_conf(namespace: str) -> str:
    return f"search {namespace}.svc.cluster.local svc.cluster.local cluster.local\nnameserver {NODE}\noptions ndots:5\n"


def isolate() -> None:
    """Sets up the namespaces of UNSHARE, and hides the user's own settings."""
    if os.getpid() != 1 or any(name.startswith(("eth", "en")) for _, name in socket.if_nameindex()):
        raise RuntimeError("the cluster needs namespaces of its own")
    os.umask(0o022)
    for name in list(os.environ):
        if name.startswith(("PG", "HELM_", "KUBE", "XDG_")) or name.lower().endswith("_proxy"):
            del os.environ[name]
    os.environ |= {"HOME": str(TOP), "KUBECONFIG": f"{TOP}/kubeconfig"}
    # On some machines, /etc/resolv.conf is a link into /run.
    resolver = Path("/etc/resolv.conf").resolve()
    shell(f"mount -t tmpfs tmpfs /run; mkdir {TOP}")
    if resolver.is_relative_to("/run"):
        resolver.parent.mkdir(parents=True, exist_ok=True)
        resolver.touch()
    os.chdir(TOP)
    (TOP / "resolv.conf").write_text(resolv_conf("default"))
    # Without a fixed hardware address, the bridge's would change with each pod.
    shell(f"""
        mount --bind resolv.conf {resolver}
        ip link set lo up
        ip link add pods address 02:00:00:00:00:01 up type bridge
        ip address add {NODE}/24 dev pods
        ip route add {SERVICES} dev pods
        cd /proc/sys/net
        echo 1 | tee ipv4/ip_forward bridge/bridge-nf-call-iptables
        echo 0 | tee ipv4/conf/*/send_redirects ipv4/icmp_ratelimit""")
