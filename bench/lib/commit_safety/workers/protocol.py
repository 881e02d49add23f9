"""The Python workers' side of the protocol that ../workload.py describes."""

import asyncio
import contextlib
import os
import sys
import threading
from collections.abc import Awaitable, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

POOL_SIZE = int(os.environ["POOL_SIZE"])
output_lock = threading.Lock()


class Request:
    def __init__(self, line: str) -> None:
        self.token, self.ending, milliseconds, *steps = line.rstrip("\n").split("\t")
        self.timeout = int(milliseconds) / 1000 or None
        self.steps = [step.split(" ", 1) for step in steps]
        self.outcome = "failed"
        self.errors: list[str] = []

    def before_end(self) -> None:
        if self.ending != "rollback":
            self.outcome = "unknown"

    def after_end(self) -> None:
        self.outcome = "rolled-back" if self.ending == "rollback" else "committed"

    @contextlib.contextmanager
    def catching(self) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            # SQLAlchemy wraps the driver's error.
            sqlstate = getattr(getattr(error, "orig", error), "sqlstate", None)
            self.errors.append(f"[{sqlstate or type(error).__name__}] {error}")

    def report(self) -> None:
        with output_lock:
            print(self.token, self.outcome, " ".join(" | ".join(self.errors).split()), sep="\t", flush=True)


def serve_threads(version: str, run: Callable[[Request], None]) -> None:
    def handle(request: Request) -> None:
        with request.catching():
            run(request)
        request.report()

    print(version, flush=True)
    with ThreadPoolExecutor(POOL_SIZE) as threads:
        for line in sys.stdin:
            threads.submit(handle, Request(line))


async def serve_tasks(version: str, run: Callable[[Request], Awaitable[None]]) -> None:
    async def handle(request: Request) -> None:
        with request.catching():
            await run(request)
        request.report()

    lines = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    print(version, flush=True)
    async with asyncio.TaskGroup() as tasks:
        async for line in lines:
            tasks.create_task(handle(Request(line.decode())))
