"""The clients of one driver: they pace its requests, and record the responses."""

import asyncio
import contextlib
import enum
import itertools
import random
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from .drivers import PLACES, Driver
from .workload import Outcome, Program, Request

STALL_SECONDS = 0.02
PAUSE_SECONDS = (0.02, 0.25)
TIMEOUT_MILLISECONDS = (30, 250)


class Timeouts(enum.Enum):
    """The share of requests that get a short timeout."""

    NONE = 0
    DURING_FAULT = 0.1
    IN_FULL_POOL = 1


@dataclass
class Conditions:
    """The state of a run that all its applications share."""

    programs: Sequence[Program] = ()  # instead of each driver's own
    fault: str = "start"
    timeouts: Timeouts = Timeouts.NONE
    stalls: list[tuple[float, float]] = field(default_factory=list)  # the end and the length of each

    async def watch_stalls(self) -> None:
        """Records when this process gets no CPU. A driver that is held up in the same way looks silent to dcp."""
        while True:
            due = time.monotonic() + STALL_SECONDS
            await asyncio.sleep(STALL_SECONDS)
            if (now := time.monotonic()) - due > STALL_SECONDS:
                self.stalls.append((now, now - due))


class Worker:
    """A driver's process."""

    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self.process = process
        self.responses: dict[str, asyncio.Future[list[str]]] = {}
        self.reading = asyncio.create_task(self.read())

    async def read(self) -> None:
        assert self.process.stdout
        async for line in self.process.stdout:
            token, *fields = line.decode().rstrip("\n").split("\t", 2)
            self.responses.pop(token).set_result(fields)

    async def send(self, token: str, *fields: str) -> list[str]:
        assert self.process.stdin
        self.responses[token] = asyncio.get_running_loop().create_future()
        self.process.stdin.write("\t".join([token, *fields]).encode() + b"\n")
        return await self.responses[token]

    async def kill(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            self.process.kill()
        await self.process.wait()


class Application:
    def __init__(self, driver: Driver, environment: dict[str, str], directory: Path, conditions: Conditions) -> None:
        self.driver, self.conditions = driver, conditions
        self.environment = {**environment, "POOL_SIZE": str(PLACES), "PGAPPNAME": driver.name}
        self.log = directory / f"{driver.name}.log"
        self.version = ""
        self.requests: list[Request] = []
        self.workers: list[Worker] = []
        self.clients: list[asyncio.Task[None]] = []
        # The clients of the latest successful requests, since the last failure.
        self.streak: list[int] = []
        self.may_send = asyncio.Event()

    async def start(self) -> None:
        self.workers = [await self.start_worker() for _ in range(1 if self.driver.is_concurrent else PLACES)]
        pairs = zip(range(self.driver.clients), itertools.cycle(self.workers))
        self.clients = [asyncio.create_task(self.run_client(client, worker)) for client, worker in pairs]

    async def start_worker(self) -> Worker:
        pipe = asyncio.subprocess.PIPE
        with self.log.open("a") as log:
            process = await asyncio.create_subprocess_exec(
                *self.driver.command, env=self.environment, stdin=pipe, stdout=pipe, stderr=log
            )
        assert process.stdout
        self.version = (await process.stdout.readline()).decode().strip()
        if not self.version:
            raise RuntimeError(f"{self.driver.name} did not start: {self.log.read_text()}")
        return Worker(process)

    async def stop(self) -> None:
        for task in [*self.clients, *(worker.reading for worker in self.workers)]:
            task.cancel()
        await asyncio.gather(*(worker.kill() for worker in self.workers))

    async def run_client(self, client: int, worker: Worker) -> None:
        programs = self.conditions.programs or self.driver.programs
        programs = [program for program in programs if program.ending in self.driver.endings]
        while True:
            await self.may_send.wait()
            await asyncio.sleep(random.uniform(*PAUSE_SECONDS))
            program = random.choice(programs)
            request = Request(f"{self.driver.name}-{len(self.requests)}", self.driver.name, program)
            self.requests.append(request)
            timeout = self.choose_timeout(program)
            steps = [step.format(self.driver.placeholder) for step in program.steps]
            # A success counts only for the streak in which its request began.
            streak = self.streak
            began = time.monotonic()
            outcome, request.errors = await worker.send(request.token, program.ending, str(timeout), *steps)
            request.outcome, request.fault = Outcome(outcome), self.conditions.fault
            request.stall = max((length for end, length in self.conditions.stalls[-20:] if end > began), default=0)
            if request.outcome == program.planned_outcome:
                streak.append(client)
            else:
                self.streak = []

    def occupy_pool(self, step: str) -> None:
        """Keeps each place of the driver's pool busy with transactions of this step, until the application stops."""

        async def repeat(worker: Worker, token: str) -> None:
            while True:
                await worker.send(token, "commit", "0", step.format(self.driver.placeholder))

        self.may_send.clear()
        for place, worker in zip(range(PLACES), itertools.cycle(self.workers)):
            self.clients.append(asyncio.create_task(repeat(worker, f"place-{place}")))

    def choose_timeout(self, program: Program) -> int:
        timeouts = self.conditions.timeouts
        # Even without a pooler, a caught cancellation of SAVEPOINT turns COMMIT into a silent rollback.
        if program.has_optional_step or (timeouts is Timeouts.DURING_FAULT and not self.driver.survives_lost_cancel):
            return 0
        return random.randint(*TIMEOUT_MILLISECONDS) if random.random() < timeouts.value else 0

    async def wait_until_healthy(self) -> None:
        """Waits for a series of new requests from all clients that is long enough to expose one bad connection.

        The clients then stop sending, which leaves the CPU to the drivers that are still recovering.
        """
        self.streak = []
        self.may_send.set()
        while len(self.streak) < 2 * self.driver.clients or len(set(self.streak)) < self.driver.clients:
            await asyncio.sleep(0.05)
        self.may_send.clear()

    def describe_trouble(self) -> str:
        if any(worker.process.returncode is not None for worker in self.workers):
            return f"the worker exited: {self.log.read_text()[-500:]}"
        failed = [request for request in self.requests if request.outcome != request.program.planned_outcome]
        return " / ".join(dict.fromkeys(request.errors for request in failed[-2 * PLACES :]))
