"""Installs the chart and the plain manifests in a real kube-apiserver that has no nodes. Prints what it holds."""
import json
import os
import shutil
import subprocess
import sys

import sandbox

helm, programs = sys.argv[1:]
KUBECTL = [f"{programs}/kubectl", "--warnings-as-errors"]


def ask(*words, text=None):
    return subprocess.run(words, input=text, stdout=subprocess.PIPE, text=True, check=True).stdout


def read(kind, name):
    return json.loads(ask(*KUBECTL, "get", kind, name, "--output=json"))


def admits_pod(deployment):
    """The namespace enforces the restricted profile, but only for pods."""
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "one"}, "spec": read("deployment", deployment)["spec"]["template"]["spec"]}
    print(ask(*KUBECTL, "create", "--dry-run=server", "--filename=-", text=json.dumps(pod)).strip())


sandbox.isolate()
os.chdir(sandbox.SCRATCH)
sandbox.run("openssl", "genrsa", "-out", sandbox.SCRATCH / "accounts.key", "2048")
token = os.urandom(16).hex()
(sandbox.SCRATCH / "tokens").write_text(f"{token},admin,admin,system:masters\n")
log = open("log", "w")
subprocess.Popen(["etcd", "--data-dir=etcd"], stdout=log, stderr=log)
subprocess.Popen([
    f"{programs}/kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=certificates", "--token-auth-file=tokens",
    f"--advertise-address={sandbox.DATABASE}", "--service-cluster-ip-range=10.78.0.0/24", "--service-account-issuer=https://localhost",
    "--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key",
    # No controller makes a namespace's default account here.
    "--disable-admission-plugins=ServiceAccount",
], stdout=log, stderr=log)
os.environ["KUBECONFIG"] = str(sandbox.SCRATCH / "kubeconfig")
ask(*KUBECTL, "config", "set-cluster", "here", f"--server=https://{sandbox.DATABASE}:6443", "--certificate-authority=certificates/apiserver.crt")
ask(*KUBECTL, "config", "set-credentials", "admin", f"--token={token}")
ask(*KUBECTL, "config", "set-context", "here", "--cluster=here", "--user=admin", "--namespace=pools")
ask(*KUBECTL, "config", "use-context", "here")
sandbox.until(lambda: subprocess.run([*KUBECTL, "get", "--raw=/readyz"], capture_output=True).returncode == 0, lambda: open("log").read())
ask(*KUBECTL, "create", "namespace", "pools")
ask(*KUBECTL, "label", "namespace", "pools", "pod-security.kubernetes.io/enforce=restricted")

chart, values = sandbox.REPOSITORY / "packaging/helm/dcp", sandbox.sample("kubernetes.md", "image")
ask(*KUBECTL, "apply", "--dry-run=server", "--validate=strict", "--filename=-", text=ask(helm, "template", "shop", chart, "--values=-", text=values))
optional_values = sandbox.REPOSITORY / "tests/Dcp.SystemTests/Packaging/chart-values.yaml"
ask(*KUBECTL, "apply", "--dry-run=server", "--validate=strict", "--filename=-", "--namespace=default",
    text=ask(helm, "template", "shop", chart, f"--values={optional_values}"))
ask(helm, "install", "shop", chart, "--values=-", text=values)
print(*sorted(ask(*KUBECTL, "get", "deployment,service,configmap,secret,pdb", "--selector=app.kubernetes.io/name=dcp", "--output=name").split()))
admits_pod("shop-dcp")
keys = read("secret", "shop-dcp-keys")["data"]
ask(helm, "upgrade", "shop", chart, "--values=-", "--set=replicas=5", "--no-hooks", text=values)
print("replicas", read("deployment", "shop-dcp")["spec"]["replicas"], "same keys", keys == read("secret", "shop-dcp-keys")["data"])

shutil.copytree(sandbox.REPOSITORY / "packaging/kubernetes", "plain")
(sandbox.SCRATCH / "plain/peer.key").write_text(os.urandom(32).hex())
ask(*KUBECTL, "apply", "--validate=strict", "--kustomize=plain")
admits_pod("dcp")
