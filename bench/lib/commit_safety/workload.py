"""The requests that the drivers run, and the protocol of their workers.

A worker is a program in the folder "workers". It gets its login from libpq's environment variables, and the size of its
pool from POOL_SIZE. It prints its driver's version, and then answers each line of its input. Tabs separate the fields.

    request:  TOKEN  ENDING  TIMEOUT  STEP...
    response: TOKEN  OUTCOME  ERRORS

ENDING is autocommit, commit or rollback. TIMEOUT is in milliseconds, and 0 means none. A STEP is one of these:

    run SQL      runs a statement, whose only parameter is the token
    try SQL      does the same in a savepoint, and catches its error
    pause MS     waits, as an application does between statements

A worker that only sees planned events needs no rollback, no timeout, and no step but run.

ERRORS has every error that the worker saw, each after its SQLSTATE in square brackets.
"""

import enum
from dataclasses import dataclass

SCHEMA = (
    # A unique index would hide a doubled write.
    "create table writes (token text not null, part int not null)",
    "create index on writes (token)",
    "create function write(text) returns void language sql as 'insert into writes values ($1, 1)'",
)


class Outcome(enum.StrEnum):
    COMMITTED = "committed"
    ROLLED_BACK = "rolled-back"  # as planned
    FAILED = "failed"  # before the worker sent anything that commits
    UNKNOWN = "unknown"


@dataclass(frozen=True)
class Program:
    """The steps of a request. They insert the rows 1 to `parts`, in that order. {} stands for the parameter."""

    name: str
    ending: str
    parts: int
    steps: tuple[str, ...]

    @property
    def has_optional_step(self) -> bool:
        return any(step.startswith("try ") for step in self.steps)

    @property
    def planned_outcome(self) -> Outcome:
        return Outcome.ROLLED_BACK if self.ending == "rollback" else Outcome.COMMITTED


@dataclass
class Request:
    token: str
    driver: str
    program: Program
    outcome: Outcome = Outcome.UNKNOWN
    errors: str = "no response"
    fault: str = ""  # the latest one when the request ended
    stall: float = 0  # the longest time for which the script got no CPU meanwhile

    @property
    def has_failed(self) -> bool:
        """The application saw an error, even if only when it gave its connection back."""
        # psql's outcome is its exit status. It also prints a FATAL that arrives while it formats its last result.
        has_error = bool(self.errors) and not self.errors.startswith("[exit 0]")
        return bool(self.fault) and (self.outcome != self.program.planned_outcome or has_error)


FIRST, SECOND = "run insert into writes values ({}, 1)", "run insert into writes values ({}, 2)"
# Pauses and slow statements give a fault time to hit.
SLOW_FIRST = "run insert into writes select {}, 1 from pg_sleep(0.05)"
READ = "select count(*) from writes where token = {}"
SLOW_READ = "select cast({} as text) from pg_sleep(0.05)"
FAILING_READ = "select 1 / count(*) from writes where token = {} and part = 0"

WRITES_AND_READS = (
    Program("insert", "autocommit", 1, (FIRST,)),
    Program("slow insert", "autocommit", 1, (SLOW_FIRST,)),
    Program("writing function", "autocommit", 1, ("run select write({})",)),
    Program("read", "autocommit", 0, (f"run {READ}",)),
    Program("transaction", "commit", 2, (FIRST, "pause 20", SECOND, "pause 60")),
    Program("transaction that reads", "commit", 2, (f"run {READ}", SLOW_FIRST, SECOND)),
    Program("rollback", "rollback", 2, (FIRST, "pause 20", SECOND)),
)
WITH_SAVEPOINTS = (
    *WRITES_AND_READS,
    Program("slow optional step", "commit", 2, (FIRST, SECOND, "pause 20", f"try {SLOW_READ}")),
    Program("failing optional step", "commit", 2, (FIRST, "pause 20", f"try {FAILING_READ}", SECOND)),
)

# These spend most of their time on the database, so that a planned event finds them there. Over TLS, libpq reads on
# after a result of some tens of kilobytes, and loses it if the connection ends there.
SLOW_WRITE = "run insert into writes select {}, 1 from pg_sleep(0.15)"
PLANNED = (
    Program("insert", "autocommit", 1, (SLOW_WRITE,)),
    Program("transaction", "commit", 2, (SLOW_WRITE, SECOND)),
    *(
        Program(f"insert returning {size} kB", "autocommit", 1, (f"{SLOW_WRITE} returning repeat('x', {size}000)",))
        for size in (45, 55, 300)
    ),
)
PINNING_WRITE = f"{SLOW_WRITE}, pg_advisory_lock_shared(1)"
PINNING = (
    *PLANNED,
    Program("pinning insert", "autocommit", 1, (PINNING_WRITE,)),
    Program("pinning transaction", "commit", 2, (PINNING_WRITE, SECOND)),
)

SCRIPTS = (*WRITES_AND_READS, *[Program("dependent statements", "autocommit", 2, (SLOW_FIRST, SECOND))] * 5)
