"""The worker for psycopg and its asynchronous pool. With the argument "pipeline", it uses pipeline mode."""

import asyncio
import contextlib
import sys

import psycopg
import psycopg_pool

from protocol import POOL_SIZE, Request, serve_tasks

pool = psycopg_pool.AsyncConnectionPool(min_size=POOL_SIZE, kwargs={"autocommit": True}, open=False)


async def run_steps(connection: psycopg.AsyncConnection, request: Request) -> None:
    for verb, argument in request.steps:
        if verb == "pause":
            await asyncio.sleep(int(argument) / 1000)
        elif verb == "try":
            with request.catching():
                async with connection.transaction():
                    await connection.execute(argument, [request.token])
        else:
            await connection.execute(argument, [request.token])


async def run(request: Request) -> None:
    async with pool.connection() as connection, asyncio.timeout(request.timeout):
        async with connection.pipeline() if "pipeline" in sys.argv else contextlib.nullcontext():
            if request.ending == "autocommit":
                request.before_end()
                await run_steps(connection, request)
            else:
                async with connection.transaction(force_rollback=request.ending == "rollback"):
                    await run_steps(connection, request)
                    # psycopg leaves the block without an error if the connection is broken, even without a pooler.
                    if connection.broken:
                        return
                    request.before_end()
        request.after_end()


async def main() -> None:
    async with pool:
        await serve_tasks(f"{psycopg.__version__} with psycopg_pool {psycopg_pool.__version__}", run)


asyncio.run(main())
