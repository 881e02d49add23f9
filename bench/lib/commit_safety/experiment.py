"""Runs a series of faults on one setup, with all drivers at once."""

import asyncio
import os
import random
import subprocess
import time
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from lib.suites import account, enter_namespaces, postgres_program, run, variables

from .application import Application, Conditions, Timeouts
from .audit import Kind, Violation, audit
from .drivers import PLACES, Driver
from .faults import FAULTS
from .links import Link
from .planned import EVENTS, QUICK_EVENTS
from .stack import POOL_SIZE, Setup, Stack, stop_servers
from .workload import PINNING, PLANNED, Request

START_SECONDS = 60
EVENT_SECONDS = 30
CENSUS_SECONDS = 8


@dataclass(frozen=True)
class Plan:
    dcp: str | None
    setup: Setup
    drivers: Sequence[Driver]
    faults: Sequence[str]
    recovery_limit: float
    directory: Path
    is_last_release: bool = False

    @property
    def has_far_clients(self) -> bool:
        return any(driver.link is Link.FAR for driver in self.drivers)


@dataclass
class Result:
    plan: Plan
    requests: list[Request] = field(default_factory=list)
    violations: list[Violation] = field(default_factory=list)
    versions: dict[str, str] = field(default_factory=dict)
    slowest_recovery: dict[str, float] = field(default_factory=dict)
    lost_places: Counter[str] = field(default_factory=Counter)


class Experiment:
    def __init__(self, plan: Plan) -> None:
        self.plan, self.result, self.conditions = plan, Result(plan), Conditions()
        self.stack = Stack(plan.setup, plan.directory)
        self.applications: list[Application] = []
        self.is_planned = plan.setup.pooling is not None
        if self.is_planned:
            self.conditions.programs = PINNING if plan.setup.pooling == "pinned" else PLANNED

    async def run(self) -> Result:
        watching = asyncio.create_task(self.conditions.watch_stalls())
        try:
            await self.start()
            for number, fault in enumerate(self.plan.faults):
                # Four is prime to the number of fault kinds, so a full pool precedes each kind in turn.
                if number % 4 == 0 and not self.is_planned:
                    await self.fill_pool()
                await self.inject(fault)
            await asyncio.gather(*map(self.retire, self.applications))
        finally:
            watching.cancel()
            await asyncio.gather(*(application.stop() for application in self.applications))
        for application in self.applications:
            self.result.requests += application.requests
            self.result.versions[application.driver.name] = application.version
        parts_by_token = await asyncio.to_thread(self.stack.database.read_parts)
        self.result.violations += audit(self.result.requests, parts_by_token, self.is_planned)
        return self.result

    async def start(self) -> None:
        await self.stack.start(self.plan.dcp, self.plan.has_far_clients)
        self.environment = {
            **os.environ,
            **variables(self.stack.port),
            "PGDATABASE": "postgres",
            "PGSSLMODE": self.stack.sslmode,
            "PGGSSENCMODE": "disable",
            "DIRECT_PORT": str(self.stack.database.primary.port),
            # Debian's psql is a slow script that looks for this one.
            "PATH": f"{postgres_program('')}:{os.environ['PATH']}",
        }
        for driver in self.plan.drivers:
            environment = self.environment | await self.stack.find_route(driver.link)
            self.applications.append(Application(driver, environment, self.plan.directory, self.conditions))
        await asyncio.gather(*map(launch, self.applications))

    async def fill_pool(self) -> None:
        """Occupies all of dcp's server connections, so that clients time out in its queue."""
        self.conditions.fault = "full pool"
        self.resume_traffic(Timeouts.IN_FULL_POOL)
        command = ["pgbench", "--no-vacuum", f"--client={POOL_SIZE}", "--transactions=1", "--file=-"]
        pgbench = await asyncio.create_subprocess_exec(
            *command, env=self.environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        )
        output, _ = await asyncio.wait_for(pgbench.communicate(b"select pg_sleep(0.6)"), START_SECONDS)
        if pgbench.returncode:
            self.result.violations.append(Violation(Kind.STUCK, "pgbench", " ".join(output.decode().split())))
        await self.await_recovery()

    async def inject(self, fault: str) -> None:
        # A canceled wait for the standby acknowledges a commit that a failover may lose.
        self.resume_traffic(Timeouts.NONE if self.is_planned or fault.endswith("failover") else Timeouts.DURING_FAULT)
        await asyncio.sleep(random.uniform(0.15, 0.35))
        self.conditions.fault = fault
        event = asyncio.ensure_future((FAULTS | EVENTS)[fault](self.stack))
        if fault in QUICK_EVENTS and not (await asyncio.wait([event], timeout=EVENT_SECONDS))[0]:
            self.result.violations.append(Violation(Kind.STUCK, "dcp", f"{fault} does not end while clients are busy"))
            for application in self.applications:
                application.may_send.clear()
        await event
        await self.await_recovery()

    async def retire(self, application: Application) -> None:
        """Stops an application, whose lost places will then never come back."""
        if self.is_planned:
            self.result.lost_places[application.driver.name] += PLACES - await self.count_places(application)
        await application.stop()

    async def count_places(self, application: Application) -> int:
        """Returns the number of transactions that the driver can still run at once."""
        marker = f"pg_sleep(2) as census_{self.applications.index(application)}_"
        application.occupy_pool(f"run select cast({{}} as text) from {marker}")
        query = f"select count(*) from pg_stat_activity where wait_event = 'PgSleep' and strpos(query, '{marker}') > 0"
        places, deadline = 0, time.monotonic() + CENSUS_SECONDS
        while places < PLACES and time.monotonic() < deadline:
            await asyncio.sleep(0.5)
            [count] = await asyncio.to_thread(self.stack.database.primary.query, query)
            places = max(places, int(count))
        return places

    def resume_traffic(self, timeouts: Timeouts) -> None:
        self.conditions.timeouts = timeouts
        for application in self.applications:
            application.may_send.set()

    async def await_recovery(self) -> None:
        self.conditions.timeouts = Timeouts.NONE
        await asyncio.gather(*map(self.time_recovery, self.applications))

    async def time_recovery(self, application: Application) -> None:
        name, began = application.driver.name, time.monotonic()
        try:
            await asyncio.wait_for(application.wait_until_healthy(), self.plan.recovery_limit)
        except TimeoutError:
            evidence = f"after {self.conditions.fault}: {application.describe_trouble()}"
            self.result.violations.append(Violation(Kind.STUCK, name, evidence))
            # A new process lets the remaining faults test this driver too.
            await self.retire(application)
            await launch(application)
        else:
            slowest = self.result.slowest_recovery
            slowest[name] = max(slowest.get(name, 0), time.monotonic() - began)


async def launch(application: Application) -> None:
    await application.start()
    try:
        await asyncio.wait_for(application.wait_until_healthy(), START_SECONDS)
    except TimeoutError:
        raise RuntimeError(f"{application.driver.name} does not work: {application.describe_trouble()}") from None


def conduct(plan: Plan) -> Result:
    if plan.has_far_clients:
        enter_namespaces()
    run(["mkdir", str(plan.directory)], **account())
    try:
        return asyncio.run(Experiment(plan).run())
    finally:
        stop_servers()
