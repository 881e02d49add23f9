"""Used by bench/incidents: runs an incident on its own PostgreSQL server, pooler and applications."""
import asyncio
import collections
import contextlib
import dataclasses
import itertools
import os
import pathlib
import random
import signal
import tempfile
import typing

from lib.driver_pools import BUILT, JAVA, PYTHON
from lib.suites import USER, Server, execute, fail, free_port, init_postgres, run, run_postgres, variables

NODE, HIKARI, ASYNCPG, PSYCOPG, KNEX = "node-postgres", "HikariCP", "asyncpg", "psycopg_pool", "Knex"
PROGRAMS = {
    NODE: ["node", f"{BUILT}/requests.mjs"],
    KNEX: ["node", f"{BUILT}/knex.mjs"],
    HIKARI: [*JAVA, "Requests"],
    ASYNCPG: [*PYTHON, f"{BUILT}/run_requests.py"],
    PSYCOPG: [*PYTHON, f"{BUILT}/run_requests.py"],
}
OTHER_USER = "other"
TUNED = "tuned PgBouncer"


@dataclasses.dataclass
class Load:
    r"""An application: one process with a driver's pool. Times are in seconds.

    A request borrows a connection and runs its steps, which are separated by " | ". {n} is the request's number, modulo
    `variants`. A step is SQL, or `\sleep SECONDS`. node-postgres also has `\connect DATABASE` as the first step and
    `\disconnect` as the last. psycopg_pool has `\stream SECONDS SQL`, which pauses after each row.

    At the timeout, node-postgres disconnects, HikariCP and asyncpg cancel, and psycopg_pool keeps waiting. Knex calls
    pg_cancel_backend on a new connection, and its requests have only one step.
    """

    driver: str
    request: str
    rate: float = 0  # requests per second, at random times
    every: float = 0  # a fixed interval between requests
    burst: int = 0  # requests at the start
    workers: int = 0  # each sends a request as soon as its last one has ended
    variants: int = 1
    timeout: float = 2
    attempts: int = 1
    connections: int = 100
    start: float = 0
    end: float = None  # of its requests; by default the incident's
    killed_at: float = None
    direct: bool = False  # bypasses the pooler
    counts: bool = True  # False for a load that only causes the incident
    environment: dict = dataclasses.field(default_factory=dict)


@dataclasses.dataclass
class Cost:
    """A cost to the database. It may be `factor` times PgBouncer's, plus `allowance`."""

    unit: str
    read: typing.Callable  # takes the database, and returns the total so far
    factor: float = 1
    allowance: float = 0
    since: float = None  # by default the end of the warmup


@dataclasses.dataclass
class Tuning:
    """The remedy that PgBouncer's manual offers for an incident."""

    setting: str = ""
    load: Load = None  # an operator's command


class Incident:
    def __init__(self, name, defaults, story, *loads, seconds=14, warmup=2, pool_size=8, pool_mode="transaction", entry="",
                 setup=(), postgres=None, round_trip=0, down=None, capacity=None, cost=None, known_loss=None, tuning=None):
        """Times are in seconds, and requests during the warmup do not count.

        entry       further keys of the pooler's database entry
        setup       statements that create the schema
        postgres    the database's settings
        round_trip  the delay between pooler and database
        down        the times at which the database stops and starts
        capacity    requests per second that the pool can answer, of which dcp must reach 90 %
        known_loss  the guarantee for which dcp accepts a loss
        tuning      for a further run of PgBouncer
        """
        self.name, self.defaults, self.story, self.loads = name, defaults, story, loads
        self.seconds, self.warmup, self.pool_size, self.pool_mode, self.entry = seconds, warmup, pool_size, pool_mode, entry
        self.setup, self.postgres, self.round_trip, self.down = setup, postgres or {}, round_trip, down
        self.capacity, self.cost, self.known_loss, self.tuning = capacity, cost, known_loss, tuning


@dataclasses.dataclass
class Result:
    useful: int = 0
    errors: int = 0
    cost: float = 0
    outcomes: collections.Counter = dataclasses.field(default_factory=collections.Counter)


class Database:
    def __init__(self, directory, settings):
        self.directory, self.port, self.server = directory, free_port(), None
        self.settings = {"autovacuum": "off", "shared_buffers": "32MB", "max_connections": 300, "superuser_reserved_connections": 0, **settings}

    def start(self):
        self.server = run_postgres(self.directory, self.port, self.settings)

    def stop(self, how=signal.SIGINT):
        if self.server in Server.running:
            self.server.stop(how)

    def cpu_ms(self):
        """The CPU time of all its processes, including those that have ended."""
        pid = self.server.process.pid
        ended = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[13:15]
        total = sum(map(int, ended)) * 1000 / os.sysconf("SC_CLK_TCK")
        for process in [pid, *pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                total += int(pathlib.Path(f"/proc/{process}/schedstat").read_text().split()[0]) / 1e6
        return total

    def logged_statements(self):
        log = pathlib.Path(self.directory, "postgres.log").read_text()
        return log.count("LOG:  statement") + log.count("LOG:  execute")

    def statement_texts(self):
        return int(run(["psql", "-XAt", "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres", "-c", "select count(*) from pg_stat_statements"]))


class Application:
    """The process of a load. Its arguments are the driver, the pool's size and the timeout, and it first prints "ready".

    Each input line has a number and the steps of a request, separated by tabs. The process runs requests concurrently,
    and prints the number of each, a tab, and "ok" or an error.
    """

    def __init__(self, load, name, seed):
        self.load, self.name, self.random = load, name, random.Random(f"{name} {seed}")
        self.process, self.waiting, self.numbers = None, {}, itertools.count()

    async def start(self, port):
        load = self.load
        environment = {**os.environ, **variables(port), "PGSSLMODE": "disable", "PGAPPNAME": self.name, **load.environment}
        self.process = await asyncio.create_subprocess_exec(
            *PROGRAMS[load.driver], load.driver, str(load.connections), str(load.timeout),
            env=environment, stdin=asyncio.subprocess.PIPE, stdout=asyncio.subprocess.PIPE, start_new_session=True)
        if await self.process.stdout.readline() != b"ready\n":
            fail(f"{load.driver} did not start")

    async def read(self):
        async for line in self.process.stdout:
            number, outcome = line.decode().rstrip("\n").split("\t", 1)
            answer = self.waiting.pop(int(number))
            if not answer.done():
                answer.set_result(outcome)
        if await self.process.wait() != -signal.SIGKILL:
            fail(f"{self.load.driver} exited unexpectedly")

    def send(self, request):
        """Returns the future of the request's outcome."""
        number = next(self.numbers)
        steps = request.replace("{n}", str(number % self.load.variants)).replace(" | ", "\t")
        self.waiting[number] = asyncio.get_running_loop().create_future()
        self.process.stdin.write(f"{number}\t{steps}\n".encode())
        return self.waiting[number]

    async def request(self):
        """Returns the outcome of the last attempt."""
        for _ in range(self.load.attempts):
            try:
                outcome = await asyncio.wait_for(self.send(self.load.request), self.load.timeout)
            except TimeoutError:
                outcome = "too late"
            if outcome == "ok":
                break
        return outcome

    def arrivals(self, end):
        load, time = self.load, self.load.start
        yield from [time] * load.burst
        while (load.rate or load.every) and (time := time + (load.every or self.random.expovariate(load.rate))) < end:
            yield time

    async def kill(self):
        if self.process and self.process.returncode is None:
            os.kill(self.process.pid, signal.SIGKILL)
            await self.process.wait()


class Run:
    """The traffic of an incident through one pooler. Equal seeds give equal arrivals."""

    def __init__(self, incident, loads, database, seed):
        self.incident, self.database, self.result, self.began = incident, database, Result(), None
        self.applications = [Application(load, f"{number}-{load.driver}", seed) for number, load in enumerate(loads, 1)]

    def now(self):
        return asyncio.get_running_loop().time() - self.began

    async def until(self, time):
        await asyncio.sleep(time - self.now())

    async def play(self, port):
        try:
            await asyncio.gather(*(each.start(self.database.port if each.load.direct else port) for each in self.applications))
            readers = [asyncio.create_task(each.read()) for each in self.applications]
            # A cold JVM needs seconds for its first connection on a busy machine.
            await asyncio.gather(*(each.send("select 1") for each in self.applications if each.load.start == 0))
            self.began = asyncio.get_running_loop().time()
            await asyncio.gather(self.restart(), self.measure(), *map(self.drive, self.applications))
        finally:
            await asyncio.gather(*(each.kill() for each in self.applications))
        await asyncio.gather(*readers)

    async def drive(self, application):
        load = application.load
        end = load.killed_at or load.end or self.incident.seconds

        async def request(time):
            await self.until(time)
            outcome = await application.request()
            if time >= self.incident.warmup:
                self.result.outcomes[application.name, outcome[:150]] += 1
                self.result.useful += load.counts and outcome == "ok"
                self.result.errors += load.counts and outcome != "ok"
            return outcome

        async def work(time):
            while time < end:
                pause = 0 if await request(time) == "ok" else 0.1
                time = self.now() + pause

        # Workers start within one second, as threads of real applications do.
        requests = asyncio.gather(*map(request, application.arrivals(end)), *(work(load.start + i / load.workers) for i in range(load.workers)))
        if load.killed_at:
            await self.until(load.killed_at)
            requests.cancel()
            await application.kill()
        with contextlib.suppress(asyncio.CancelledError):
            await requests

    async def restart(self):
        for time, action in zip(self.incident.down or (), (self.database.stop, self.database.start)):
            await self.until(time)
            await asyncio.to_thread(action)

    async def measure(self):
        if cost := self.incident.cost:
            await self.until(cost.since or self.incident.warmup)
            before = cost.read(self.database)
            await self.until(self.incident.seconds)
            self.result.cost = cost.read(self.database) - before


async def delay(port, seconds, client, to_client):
    """Relays a connection, and delays its bytes in each direction."""
    loop = asyncio.get_running_loop()

    async def copy(reader, writer):
        with contextlib.suppress(ConnectionError):
            while data := await reader.read(1 << 20):
                loop.call_later(seconds, lambda data=data: writer.is_closing() or writer.write(data))
        loop.call_later(seconds, writer.close)

    with contextlib.suppress(ConnectionError, asyncio.CancelledError):
        server, to_server = await asyncio.open_connection("127.0.0.1", port)
        await asyncio.gather(copy(client, to_server), copy(server, to_client))


def start_pooler(kind, program, incident, directory, database_port, setting):
    """Both poolers get the same file, which changes no default that it need not change."""
    port = free_port()
    pathlib.Path(directory, "users").write_text(f'"{USER}" "{USER}"\n"{OTHER_USER}" "{USER}"\n')
    pathlib.Path(directory, "pooler.ini").write_text(
        f"[databases]\n* = host=127.0.0.1 port={database_port} {incident.entry}\n"
        f"[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\nauth_file = {directory}/users\nmax_client_conn = 2000\n"
        f"pool_mode = {incident.pool_mode}\ndefault_pool_size = {incident.pool_size}\nignore_startup_parameters = extra_float_digits\nadmin_users = {USER}\n"
        f"{setting}\n")
    command = [program, *(["serve"] if kind == "dcp" else []), f"{directory}/pooler.ini"]
    return Server(command, port, f"{directory}/pooler.log", as_postgres=kind != "dcp")


def make_template(directory):
    """Creates the data folder that each run copies."""
    init_postgres(f"{directory}/data")
    server = run_postgres(directory, free_port(), {"password_encryption": "md5"})
    execute(server, "postgres", f"create role {USER} login password '{USER}'", f"create database {USER} owner {USER}")
    server.stop()


async def play(incident, kind, program, template, seed, defaults=None):
    with tempfile.TemporaryDirectory(dir=template) as directory, contextlib.ExitStack() as stack:
        os.chmod(directory, 0o777)
        run(["cp", "-a", f"{template}/data", directory])
        database = Database(directory, incident.postgres)
        database.start()
        stack.callback(database.stop, signal.SIGQUIT)
        execute(database, USER, f"set role {USER}", *incident.setup)
        port = database.port
        if incident.round_trip:
            relay = await asyncio.start_server(lambda *ends: delay(database.port, incident.round_trip / 2, *ends), "127.0.0.1")
            stack.callback(relay.close)
            port = relay.sockets[0].getsockname()[1]
        tuning = incident.tuning if kind == TUNED else Tuning()
        setting = f"defaults = {defaults}" if defaults and kind == "dcp" else tuning.setting
        pooler = start_pooler(kind, program, incident, directory, port, setting)
        stack.callback(pooler.stop, signal.SIGKILL)
        traffic = Run(incident, filter(None, [*incident.loads, tuning.load]), database, seed)
        await traffic.play(pooler.port)
        return traffic.result
