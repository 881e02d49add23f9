"""Runs the requests of bench/incidents on asyncpg or psycopg_pool. bench/lib/traffic.py describes the protocol."""
import asyncio
import logging
import os
import sys

name, size, timeout = sys.argv[1], int(sys.argv[2]), float(sys.argv[3])
logging.disable()


async def with_asyncpg():
    import asyncpg
    pool = await asyncpg.create_pool(min_size=0, max_size=size, server_settings={"application_name": os.environ["PGAPPNAME"]})
    return lambda: pool.acquire(timeout=timeout), lambda connection, sql: connection.fetch(sql, timeout=timeout)


async def with_psycopg_pool():
    from psycopg_pool import AsyncConnectionPool
    pool = AsyncConnectionPool(min_size=0, max_size=size, timeout=timeout, kwargs={"autocommit": True}, open=False)
    await pool.open()

    async def execute(connection, sql):
        if not sql.startswith("\\stream "):
            return await connection.execute(sql)
        _, pause, sql = sql.split(" ", 2)
        async for _ in connection.cursor().stream(sql):
            await asyncio.sleep(float(pause))

    return pool.connection, execute


async def main():
    borrow, execute = await {"asyncpg": with_asyncpg, "psycopg_pool": with_psycopg_pool}[name]()

    async def run(number, *steps):
        try:
            async with borrow() as connection:
                for step in steps:
                    await (asyncio.sleep(float(step[7:])) if step.startswith("\\sleep ") else execute(connection, step))
            print(f"{number}\tok")
        except Exception as error:
            print(f"{number}\t{error!r}")

    lines = asyncio.StreamReader(limit=1 << 24)
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    print("ready")
    async with asyncio.TaskGroup() as requests:
        async for line in lines:
            requests.create_task(run(*line.decode().rstrip("\n").split("\t")))
        os._exit(0)


asyncio.run(main())
