"""Starts each service of the Compose files that uses the image, and prints what it does."""
import pathlib
import re
import signal

import psycopg
import yaml

import sandbox

HERE = pathlib.Path(__file__).parent / "compose"


def start(service):
    variables = service.get("environment", {})
    if isinstance(variables, list):
        variables = dict(line.split("=", 1) for line in variables)
    files = {}
    for volume in service.get("volumes", []):
        source, target = volume.split(":")[:2]
        files[target] = ((HERE / source).read_text(), service.get("x-mode", 0o644))
    variables = {name: str(value) for name, value in variables.items()}
    return sandbox.Container(variables, files, service.get("command"), service.get("user", sandbox.IMAGE["User"]))


def serves(container, port, user):
    try:
        with sandbox.connect(container.address, port, user) as connection:
            return connection.execute("select current_user").fetchone() == (user,)
    except psycopg.OperationalError as error:
        assert "Connection refused" in str(error), f"{error}\n{container.log}"
        return False


def check(container, test):
    """A check's own time limit may end on a busy machine, so only an answer counts."""
    def answered():
        result = container.check_health(test)
        is_late = result.returncode == 2 or "no response" in result.stdout or "no response within" in result.stderr
        return not is_late and result
    return sandbox.until(answered, lambda: f"{test}\n{container.log}")


def describe(service):
    container = start(service)
    container.wait_for_log("process up")
    own = check(container, sandbox.IMAGE["Healthcheck"]["Test"])
    theirs = check(container, service["healthcheck"]["test"]) if "healthcheck" in service else own
    if own.returncode or theirs.returncode:
        text = f"pg_isready exits {theirs.returncode}, dcp ready exits {own.returncode}: {own.stderr.split(': ')[-1].strip()}"
    else:
        ports = [str(port) for port in (5432, 6432, 7000) if serves(container, port, service.get("x-user", "app"))]
        mode = next(row["value"] for row in container.show("CONFIG") if row["key"] == "pool_mode")
        ignored = re.findall(r"^(\w+): warning: this variable is ignored", container.log, re.MULTILINE)
        text = f"healthy; {' and '.join(ports)} serve in {mode} pooling" + "".join(f"; ignored {name}" for name in ignored)
    assert "secret" not in container.log, container.log
    if "x-hook" in service:
        hook = container.execute(*(word.replace("$PID", str(container.process.pid)) for word in service["x-hook"]))
        assert (hook.returncode, hook.stderr) == (0, ""), hook
    else:
        container.process.send_signal(getattr(signal, sandbox.IMAGE["StopSignal"]))
    assert container.process.wait() == 0, container.log
    stop = re.search(r"got (\w+), shutting down, waiting for all (\w+)", container.log)
    return f"{text}; {stop[1]} waits for {stop[2]}"


sandbox.start()
for text in ((HERE / "compose.yaml").read_text(), sandbox.sample("containers.md", "services")):
    for name, service in yaml.safe_load(text)["services"].items():
        if service["image"].startswith("dcp"):
            print(f"{name}: {describe(service)}", flush=True)
