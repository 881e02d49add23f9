"""Runs the pods of the chart, with the manual's values, as a kubelet would. Prints what they do."""
import base64
import re
import signal
import socket
import subprocess
import sys
import urllib.error
import urllib.request

import psycopg
import yaml

import sandbox

SERVICE = "127.0.0.2"


def render():
    words = [sys.argv[1], "template", "dcp", sandbox.REPOSITORY / "packaging/helm/dcp", "--values=-"]
    text = subprocess.run(words, input=sandbox.sample("kubernetes.md", "image"), stdout=subprocess.PIPE, text=True, check=True).stdout
    return [one for one in yaml.safe_load_all(text) if one]


def data_of(kind, name):
    if name in OWN_SECRETS:
        return OWN_SECRETS[name]
    data = next(one["data"] for one in objects if (one["kind"], one["metadata"]["name"]) == (kind, name))
    return {key: base64.b64decode(value).decode() if kind == "Secret" else value for key, value in data.items()}


def start_pod():
    files, writable, variables = {}, [], {}
    for mount in container["volumeMounts"]:
        volume = next(one for one in spec["volumes"] if one["name"] == mount["name"])
        if "emptyDir" in volume:
            writable.append(mount["mountPath"])
        for source in volume.get("projected", {}).get("sources", []):
            (kind, part), = source.items()
            data = data_of(kind[0].upper() + kind[1:], part["name"])
            for item in part.get("items", [{"key": key, "path": key} for key in data]):
                files[f"{mount['mountPath']}/{item['path']}"] = (data[item["key"]], volume["projected"]["defaultMode"])
    for one in container["env"]:
        reference = one.get("valueFrom", {}).get("secretKeyRef")
        variables[one["name"]] = (data_of("Secret", reference["name"])[reference["key"]] if reference
                                  else re.sub(r"\$\((\w+)\)", lambda name: variables[name[1]], one["value"]))
    user = "{runAsUser}:{runAsGroup}".format(**spec["securityContext"])
    return sandbox.Container(variables, files, user=user, writable=writable)


def get(pod, path, headers={}):
    port = next(port["containerPort"] for port in container["ports"] if port["name"] == "web")
    try:
        return urllib.request.urlopen(urllib.request.Request(f"http://{pod.address}:{port}{path}", headers=headers)).status
    except urllib.error.HTTPError as error:
        return error.code


def probe(pod, kind):
    return get(pod, container[f"{kind}Probe"]["httpGet"]["path"])


def publish(pods):
    """Lists the pods in DNS, and waits until each knows the others and is ready."""
    name = next(one["metadata"]["name"] for one in objects if one["kind"] == "Service" and one["spec"].get("clusterIP") == "None")
    sandbox.set_names("".join(f"{pod.address} {name}\n" for pod in pods))
    for pod in pods:
        pod.wait_for_log("process up")
        others = ", ".join(other.address for other in pods if other is not pod)
        pod.wait_for_log(f"peers of {name}: {others}\n")
        sandbox.until(lambda: probe(pod, "startup") == 200, lambda: pod.log)


def sleep_on(pod):
    """A client with a running query."""
    client = sandbox.connect(SERVICE, route_to(pod), sslmode="require")
    client.pgconn.send_query(b"select pg_sleep(600)")
    asleep = "select count(*) from pg_stat_activity where wait_event = 'PgSleep'"
    sandbox.until(lambda: direct.execute(asleep).fetchone() == (1,), lambda: pod.log)
    return client


def cancel(client, door):
    """Sends the client's cancel request through this pod. True if it has ended the query."""
    route_to(door)
    client.cancel()
    sandbox.until(lambda: client.pgconn.consume_input() or not client.pgconn.is_busy(), lambda: door.log)
    state = client.pgconn.get_result().error_field(psycopg.pq.DiagnosticField.SQLSTATE)
    client.close()
    return state == b"57014"


def route_to(pod):
    """Lets the stand-in for the Service send its next connections to this pod. Returns its port."""
    with socket.socket(socket.AF_UNIX) as console:
        console.connect(str(sandbox.SCRATCH / "haproxy.socket"))
        console.sendall(f"set server dcp/pod addr {pod.address}\n".encode())
        console.makefile().read()
    return 6432


def start_service():
    (sandbox.SCRATCH / "haproxy.cfg").write_text(f"""
        global
            maxconn 100
            stats socket {sandbox.SCRATCH}/haproxy.socket level admin
        listen dcp
            bind {SERVICE}:6432
            timeout connect 10m
            timeout client 10m
            timeout server 10m
            server pod {sandbox.DATABASE}:6432
    \n""")
    sandbox.run("haproxy", "-D", "-f", sandbox.SCRATCH / "haproxy.cfg")


sandbox.start("--slim")
start_service()
certificate = sandbox.CERTIFICATE.read_text()
OWN_SECRETS = {"dcp-tls": {"tls.crt": certificate, "tls.key": sandbox.KEY.read_text()}, "postgres-ca": {"ca.crt": certificate}}
objects = render()
deployment = next(one for one in objects if one["kind"] == "Deployment")
spec = deployment["spec"]["template"]["spec"]
container, = spec["containers"]
direct = sandbox.connect("127.0.0.1")

pods = [start_pod() for _ in range(deployment["spec"]["replicas"])]
publish(pods)
token = {"Authorization": f"Bearer {data_of('Secret', 'dcp-keys')['metrics-token']}"}
# This probe has a time limit, which a busy machine may exceed once.
sandbox.until(lambda: probe(pods[0], "liveness") == 200, lambda: pods[0].log)
print("metrics", get(pods[0], "/metrics", token), "without the token", get(pods[0], "/metrics"))
print("dcp check:", pods[0].execute("dcp", "check").stdout.splitlines()[-1])
for variables in {}, {"DCP_MAX_ABANDONED_CONNECTIONS": "30"}, {"DCP_PEER_DIVIDE_LIMIT": "0", "DCP_DEFAULT_POOL_SIZE": "40"}, {"DCP_PEER_DNS_NAME": "none"}:
    report = subprocess.run([*pods[0].enter, "dcp", "check", "--ask"], env=pods[0].variables | variables, capture_output=True, text=True).stderr
    print("dcp check --ask:", re.findall(r"1 pool .*|does not resolve.*", report))
print("limit of each pod:", *(pod.show("HOSTS")[0]["limit"] for pod in pods))
arrived = [cancel(sleep_on(home), door) for home in pods for door in pods]
print(f"{sum(arrived)} of {len(arrived)} cancel requests arrived")

# A step of a rolling restart.
pods.append(start_pod())
publish(pods)
print("limit with a fourth pod:", pods[1].show("HOSTS")[0]["limit"])
client = sleep_on(pods[0])
pods[0].process.send_signal(getattr(signal, sandbox.IMAGE["StopSignal"]))
sandbox.until(lambda: probe(pods[0], "startup") == 503, lambda: pods[0].log)
print("readiness of the old pod:", probe(pods[0], "readiness"))
print("for the old pod through the new one:", cancel(client, pods[3]))
print("for the new pod through an old one:", cancel(sleep_on(pods[3]), pods[1]))
