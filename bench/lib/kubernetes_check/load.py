"""Applications that write during an event, and the judge of their calls.

Each worker inserts unique tokens through a driver's pool until its input ends. For each call, it prints the token, a
tab and the error, if any. Each driver runs twice: with a connection lifetime as docs/timeouts.md advises, and without.
"""

import os
import subprocess
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from lib.commit_safety.drivers import PYTHON
from lib.suites import ROOT

from .database import PASSWORD
from .rig.host import TOP
from .site import LIFETIME, Site, wait_for

WORKERS = Path(__file__).with_name("workers")
NODE_MODULES = Path(ROOT, "artifacts/node/node_modules")
COMMANDS = {
    "asyncpg": (*PYTHON, f"{WORKERS}/python_pools.py", "asyncpg"),
    "psycopg": (*PYTHON, f"{WORKERS}/python_pools.py", "psycopg"),
    "node-postgres": ("node", f"{WORKERS}/node_pool.cjs"),
}


class Application:
    def __init__(self, site: Site, driver: str, lifetime: int) -> None:
        self.site, self.lifetime = site, lifetime
        self.name = f"{driver} {'with' if lifetime else 'without'} a lifetime"
        self.path = TOP / f"{site.namespace}.{driver}.{lifetime}.log"
        login = {"PGHOST": site.host, "PGPORT": "6432", "PGUSER": "app", "PGDATABASE": "app", "PGPASSWORD": PASSWORD}
        environment = os.environ | login | {"NODE_PATH": str(NODE_MODULES)}
        with self.path.open("w") as output:
            command = [*COMMANDS[driver], str(lifetime)]
            self.process = subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stdout=output)

    def read_calls(self) -> dict[str, str]:
        return dict(line.split("\t") for line in self.path.read_text().split("\n")[:-1])

    def wait_until_served(self) -> None:
        """Waits for a series of new successes, which is long enough to have used each connection."""
        count = len(self.read_calls())

        def is_served() -> bool:
            errors = list(self.read_calls().values())[count:]
            return len(errors) >= 10 and not any(errors[-10:])

        wait_for(f"successful calls of {self.name}", is_served)

    def stop(self) -> None:
        with suppress(subprocess.TimeoutExpired):
            self.process.communicate(timeout=30)
        self.site.expect(self.process.returncode == 0, f"{self.name} hangs or has crashed")
        self.process.kill()

    def judge(self, stored: set[str]) -> Counter[str]:
        calls = self.read_calls()
        errors = [error for error in calls.values() if error]
        committed = [error for token, error in calls.items() if error and token in stored]
        lost = [token for token, error in calls.items() if not error and token not in stored]
        self.site.expect(not lost, f"{self.name}: writes that were lost: {len(lost)}")
        self.site.expect(not committed, f"{self.name}: committed calls that failed: {dict(Counter(committed))}")
        self.site.expect(not (self.lifetime and errors), f"{self.name}: calls that failed: {dict(Counter(errors))}")
        failed = "failed with lifetimes" if self.lifetime else "failed without"
        return Counter({"calls": len(calls), failed: len(errors), "of them committed": len(committed)})


@contextmanager
def writing(site: Site) -> Iterator[None]:
    applications = [Application(site, driver, lifetime) for lifetime in (LIFETIME, 0) for driver in COMMANDS]
    try:
        for application in applications:
            application.wait_until_served()
        yield
        for application in applications:
            application.wait_until_served()
    finally:
        for application in applications:
            application.stop()
        stored = site.cluster.database.read_tokens()
        totals = Counter(dict.fromkeys(("calls", "failed with lifetimes", "failed without", "of them committed"), 0))
        for application in applications:
            totals.update(application.judge(stored))
        site.notes.append(", ".join(f"{count} {name}" for name, count in totals.items()))
