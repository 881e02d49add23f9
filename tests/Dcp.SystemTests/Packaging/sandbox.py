"""Containers without a container engine: the files of the image, each in a root and a network of its own.

The caller provides new mount, network and process namespaces, DCP (the program) and POSTGRES (its directory).
Everything is on a tmpfs, and all processes end with the script.
"""
import glob
import json
import os
import pathlib
import re
import shutil
import subprocess
import time

import psycopg

REPOSITORY = pathlib.Path(__file__).resolve().parents[3]
IMAGE = json.loads((REPOSITORY / "packaging/image/config.json").read_text())
SCRATCH = pathlib.Path("/run/sandbox")
CERTIFICATE, KEY = SCRATCH / "data/server.crt", SCRATCH / "data/server.key"
DATABASE = "10.77.0.1"
PROGRAM = pathlib.Path(os.environ["DCP"])
IS_NATIVE = not PROGRAM.with_suffix(".dll").exists()
DOTNET = os.environ.get("DOTNET_ROOT", "")


def run(*words):
    subprocess.run([str(word) for word in words], check=True, stdout=subprocess.DEVNULL, cwd="/")


def until(condition, what):
    """Waits for a condition. The limit is only for one that never comes."""
    limit = time.monotonic() + 120
    while not (result := condition()):
        assert time.monotonic() < limit, f"waited in vain for: {what() if callable(what) else what}"
        time.sleep(0.05)
    return result


def sample(page, first_word):
    """The YAML sample of a page of the manual that begins with this word."""
    return re.search(f"```yaml\n({first_word}:.*?)```", (REPOSITORY / "docs" / page).read_text(), re.DOTALL)[1]


def connect(host, port=5432, user="app", dbname="app", **more):
    return psycopg.connect(host=host, port=port, user=user, dbname=dbname, password="secret", autocommit=True, **more)


def set_names(lines=""):
    """Writes the hosts file of all containers, which stands in for the platform's DNS."""
    text = f"127.0.0.1 localhost\n{DATABASE} db postgres postgresql\n{lines}"
    # In one write of constant length, so that no reader sees half of a file.
    with open(os.open(SCRATCH / "image/etc/hosts", os.O_WRONLY | os.O_CREAT, 0o644), "wb", buffering=0) as file:
        file.write(text.ljust(4095).encode() + b"\n")


def isolate():
    """Makes the scratch directory and the network, and hides the user's own settings."""
    os.umask(0o022)
    for name in [name for name in os.environ if name.startswith(("PG", "HELM_", "KUBE")) or name.lower().endswith("_proxy")]:
        del os.environ[name]
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    SCRATCH.mkdir()
    os.environ["HOME"] = str(SCRATCH)
    # Without a fixed hardware address, the bridge's would change with each container.
    run("sh", "-ec", f"""ip link set lo up; ip link add pods address 02:00:00:00:00:01 up type bridge
        ip address add {DATABASE}/24 dev pods""")


def start(*image_options):
    """Also makes the image's files, and a PostgreSQL with the superuser app and the user anna."""
    isolate()
    (SCRATCH / "data").mkdir()
    shutil.chown(SCRATCH / "data", "postgres")
    as_postgres = ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"]
    run(*as_postgres, f"{os.environ['POSTGRES']}/initdb", "-D", SCRATCH / "data", "-U", "app", "-A", "trust", "--no-sync")
    with open(SCRATCH / "data/pg_hba.conf", "a") as rules:
        rules.write("host all all 10.77.0.0/24 scram-sha-256\n")
    run(*as_postgres, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=postgres",
        "-addext", "subjectAltName=DNS:postgres", "-keyout", KEY, "-out", CERTIFICATE)
    options = "-c port=5432 -c listen_addresses=* -c unix_socket_directories= -c fsync=off -c ssl=on"
    run(*as_postgres, f"{os.environ['POSTGRES']}/pg_ctl", "start", "-t", "120", "-D", SCRATCH / "data", "-l", SCRATCH / "data/log", "-o", options)
    with connect("127.0.0.1", dbname="postgres") as database:
        for statement in ("alter role app password 'secret'", "create role anna login password 'secret'", "create database app"):
            database.execute(statement)
    run(REPOSITORY / "packaging/image/root", *image_options, PROGRAM, SCRATCH / "image")
    if not IS_NATIVE:
        shutil.copytree(PROGRAM.parent, SCRATCH / "image/usr/bin", dirs_exist_ok=True)
    set_names()


class Container:
    """A running container of the image."""

    count = 0

    def __init__(self, variables, files, command=None, user=IMAGE["User"], writable=None, wrapper=None):
        """`files` maps a path to its text and mode. With a list of `writable` directories, all others are read-only.

        With a `wrapper` for the entry point, even an empty one, the container has its own process 1.
        """
        Container.count += 1
        name = f"pod{Container.count}"
        self.address = f"10.77.0.{10 + Container.count}"
        self.root = SCRATCH / name
        self.variables = dict(line.split("=", 1) for line in IMAGE["Env"]) | variables
        self.enter = [shutil.which("nsenter"), f"--net=/run/netns/{name}", shutil.which("chroot"), f"--userspec={user}", self.root]
        run("cp", "-al", SCRATCH / "image", self.root)
        for path, (text, mode) in files.items():
            file = self.root / path.lstrip("/")
            file.parent.mkdir(parents=True, exist_ok=True)
            file.unlink(missing_ok=True)
            file.write_text(text)
            file.chmod(mode)
            os.chown(file, 0, int(user.split(":")[1]))
        # A program that is not native needs the runtime and its libraries.
        shared = ["/proc", "/dev"] + ([] if IS_NATIVE else [DOTNET, *glob.glob("/lib/*-linux-gnu")])
        for path in shared:
            os.makedirs(f"{self.root}{path}", exist_ok=True)
        if writable is not None:
            run("mount", "--bind", "-o", "ro", self.root, self.root)
        if not IS_NATIVE:
            self.variables |= {"DOTNET_ROOT": DOTNET, "DOTNET_EnableDiagnostics": "0"}
        for path in shared:
            run("mount", "--rbind", path, f"{self.root}{path}")
        run("mount", "-t", "tmpfs", "-o", "ro", "tmpfs", f"{self.root}/dev/shm")
        for path in writable or []:
            run("mount", "-t", "tmpfs", "tmpfs", f"{self.root}{path}")
        run("sh", "-ec", f"""ip netns add {name}; ip link add {name} master pods up type veth peer eth0 netns {name}
            ip -n {name} address add {self.address}/24 dev eth0; ip -n {name} link set eth0 up; ip -n {name} link set lo up""")
        with open(SCRATCH / f"{name}.log", "w") as log:
            words = self.enter + (wrapper or []) + IMAGE["Entrypoint"] + (command or IMAGE["Cmd"])
            if wrapper is not None:
                words[:0] = [shutil.which("unshare"), "--pid", "--kill-child", f"--mount-proc={self.root}/proc"]
            self.process = subprocess.Popen(words, env=self.variables, stdout=log, stderr=log)
        self.enter_as_neighbor = list(self.enter)
        if wrapper is not None:
            namespaces = f"/proc/{self.process.pid}/ns"
            self.enter[1:1] = [f"--pid={namespaces}/pid_for_children", f"--mount={namespaces}/mnt"]

    @property
    def log(self):
        return self.root.with_suffix(".log").read_text()

    def wait_for_log(self, text):
        until(lambda: text in self.log or self.process.poll() is not None, lambda: f"{text}\n{self.log}")
        assert text in self.log, self.log

    def execute(self, *words):
        return subprocess.run(self.enter + list(words), env=self.variables, capture_output=True, text=True)

    def check_health(self, test):
        """Runs a health check in Docker's notation."""
        if isinstance(test, str):
            test = ["CMD-SHELL", test]
        return self.execute(*(["/bin/sh", "-c"] if test[0] == "CMD-SHELL" else []), *test[1:])

    def show(self, table):
        answer = self.execute("dcp", "admin", "--json", "SHOW", table)
        assert answer.returncode == 0, answer.stderr
        return json.loads(answer.stdout)
