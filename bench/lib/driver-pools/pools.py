"""The Python pools of bench/restarts: pools.py NAME default|advised WORKERS PAUSE_MS. Runs until its input ends."""
import asyncio
import logging
import random
import sys
import threading
import time

name, is_advised, workers, pause = sys.argv[1], sys.argv[2] == "advised", int(sys.argv[3]), int(sys.argv[4]) / 1000
over = threading.Event()
logging.disable()


def in_threads(request):
    def work():
        while not over.is_set():
            try:
                request()
                sys.stdout.write("ok\n")
            except Exception as error:
                sys.stdout.write(f"error {error!r}\n")
            time.sleep(pause * random.uniform(0.8, 1.2))

    for _ in range(workers):
        threading.Thread(target=work).start()


def with_psycopg_pool():
    from psycopg_pool import ConnectionPool
    advice = {"max_lifetime": 30, "check": ConnectionPool.check_connection} if is_advised else {}
    pool = ConnectionPool(min_size=workers, open=True, **advice)

    def request():
        with pool.connection() as connection:
            connection.execute("select 42").fetchall()

    in_threads(request)


def with_sqlalchemy():
    import sqlalchemy
    engine = sqlalchemy.create_engine("postgresql+psycopg://", pool_size=workers, **({"pool_recycle": 30} if is_advised else {}))

    def request():
        with engine.begin() as connection:
            connection.exec_driver_sql("select 42").all()

    in_threads(request)


async def with_asyncpg():
    import asyncpg
    pool = await asyncpg.create_pool(min_size=workers, max_size=workers)

    async def work():
        while not over.is_set():
            try:
                await pool.fetch("select 42")
                print("ok")
            except Exception as error:
                print(f"error {error!r}")
            await asyncio.sleep(pause * random.uniform(0.8, 1.2))

    async def renew():
        while is_advised:
            await asyncio.sleep(30)
            await pool.expire_connections()

    renewal = asyncio.create_task(renew())
    await asyncio.gather(*(work() for _ in range(workers)))
    renewal.cancel()


threading.Thread(target=lambda: (sys.stdin.read(), over.set())).start()
if name == "asyncpg":
    asyncio.run(with_asyncpg())
else:
    {"psycopg_pool": with_psycopg_pool, "SQLAlchemy": with_sqlalchemy}[name]()
over.wait()
