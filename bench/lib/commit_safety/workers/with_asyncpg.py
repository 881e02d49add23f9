"""The worker for asyncpg and its pool."""

import asyncio
import contextlib
import functools
from collections.abc import AsyncIterator

import asyncpg

from protocol import POOL_SIZE, Request, serve_tasks


@contextlib.asynccontextmanager
async def borrow(pool: asyncpg.Pool) -> AsyncIterator[asyncpg.Connection]:
    async with pool.acquire() as connection:
        try:
            yield connection
        finally:
            # If a statement starts between a fatal error and the end of its connection, asyncpg 0.31 closes the
            # connection but never frees its place in the pool. That also happens without a pooler.
            with contextlib.suppress(asyncpg.InterfaceError):
                if connection.is_closed():
                    connection.terminate()


async def run_steps(connection: asyncpg.Connection, request: Request) -> None:
    for verb, argument in request.steps:
        if verb == "pause":
            await asyncio.sleep(int(argument) / 1000)
        elif verb == "try":
            with request.catching():
                async with connection.transaction():
                    await connection.execute(argument, request.token)
        else:
            await connection.execute(argument, request.token)


async def run(pool: asyncpg.Pool, request: Request) -> None:
    async with borrow(pool) as connection, asyncio.timeout(request.timeout):
        if request.ending == "autocommit":
            request.before_end()
            await run_steps(connection, request)
        else:
            # If a step fails, the pool rolls back.
            transaction = connection.transaction()
            await transaction.start()
            await run_steps(connection, request)
            request.before_end()
            await (transaction.commit() if request.ending == "commit" else transaction.rollback())
        request.after_end()


async def main() -> None:
    async with asyncpg.create_pool(min_size=0, max_size=POOL_SIZE) as pool:
        await serve_tasks(asyncpg.__version__, functools.partial(run, pool))


asyncio.run(main())
