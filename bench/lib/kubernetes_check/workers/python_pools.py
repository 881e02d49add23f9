"""python_pools.py DRIVER LIFETIME: writes tokens through the pool of asyncpg or psycopg. See ../load.py."""

import asyncio
import logging
import random
import sys
import uuid
from collections.abc import Awaitable, Callable

import asyncpg
from psycopg_pool import AsyncConnectionPool

CLIENTS = 3
INSERT = "insert into tokens select {}::text from pg_sleep(0.05)"


async def write(insert: Callable[[str], Awaitable[None]]) -> None:
    end_of_input = asyncio.create_task(asyncio.to_thread(sys.stdin.read))

    async def run_client() -> None:
        while not end_of_input.done():
            token, failure = uuid.uuid4().hex, ""
            try:
                await insert(token)
            except Exception as error:
                failure = " ".join(repr(error).split())
            print(token, failure, sep="\t", flush=True)
            await asyncio.sleep(random.uniform(0.02, 0.2))

    await asyncio.gather(*(run_client() for _ in range(CLIENTS)))


async def with_asyncpg(lifetime: int) -> None:
    pool = await asyncpg.create_pool(min_size=0)

    async def insert(token: str) -> None:
        await pool.execute(INSERT.format("$1"), token)

    async def renew() -> None:
        while lifetime:
            await asyncio.sleep(lifetime)
            await pool.expire_connections()

    renewal = asyncio.create_task(renew())
    await write(insert)
    renewal.cancel()
    pool.terminate()


async def with_psycopg(lifetime: int) -> None:
    advice = {"max_lifetime": lifetime, "check": AsyncConnectionPool.check_connection} if lifetime else {}

    async def insert(token: str) -> None:
        async with pool.connection() as connection:
            await connection.execute(INSERT.format("%s"), [token])

    async with AsyncConnectionPool(min_size=CLIENTS, open=False, **advice) as pool:
        await write(insert)


logging.disable()
asyncio.run({"asyncpg": with_asyncpg, "psycopg": with_psycopg}[sys.argv[1]](int(sys.argv[2])))
