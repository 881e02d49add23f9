"""The Python applications of bench/libraries: clients.py NAME CLIENTS. Each returns a function that runs one step of one client."""
import asyncio
import concurrent.futures
import os
import sys

NAME, CLIENTS = sys.argv[1], int(sys.argv[2])


def expect(found, expected):
    if found != expected:
        raise ValueError(f"got {found!r} instead of {expected!r}")


def is_write(step):
    return step % 3 == 2


async def asyncpg_pool():
    import asyncpg
    pool = await asyncpg.create_pool(min_size=CLIENTS, max_size=CLIENTS)

    async def run(client, step):
        async with pool.acquire() as connection:
            if is_write(step):
                await connection.execute("INSERT INTO payments (client, step) VALUES ($1, $2)", client, step)
            else:
                account = (50 * client + step) % 1000
                expect(await connection.fetchval("SELECT balance FROM accounts WHERE id = $1", account), 7 * account)

    return run


def django_search_path():
    """Like django-tenants, it sets the tenant's schema before every statement. A request is two reads and a write, on a new connection."""
    import django
    from django.conf import settings
    settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}}, USE_TZ=True, TIME_ZONE="UTC")
    django.setup()
    from django.db import connection, models, transaction

    class Account(models.Model):
        balance = models.IntegerField()

        class Meta:
            app_label, db_table = "shop", "accounts"

    class Payment(models.Model):
        client, step = models.IntegerField(), models.IntegerField()

        class Meta:
            app_label, db_table = "shop", "payments"

    def run(client, step):
        def in_schema(execute, *arguments):
            with connection.connection.cursor() as cursor:
                cursor.execute("SET search_path = %s,%s", (f"t{client}", "public"))
            return execute(*arguments)

        with connection.execute_wrapper(in_schema):
            try:
                if is_write(step):
                    with transaction.atomic():
                        Payment.objects.create(client=client, step=step)
                else:
                    expect(Account.objects.get(id=step % 1000).balance, 7 * (step % 1000) + client)
            finally:
                if is_write(step):
                    connection.close()

    return run


def with_psycopg(run, prepare=()):
    """Gives each client a connection, on which it first runs the statements of `prepare`."""
    import psycopg
    connections = [psycopg.connect(autocommit=True, prepare_threshold=None) for _ in range(CLIENTS)]
    for connection in connections:
        for sql in prepare:
            connection.execute(sql)
    return lambda client, step: run(connections[client], client, step)


def reads_and(write):
    def run(connection, client, step):
        if is_write(step):
            write(connection, client, step)
        else:
            account = (50 * client + step) % 1000
            expect(connection.execute("SELECT balance FROM accounts WHERE id = %s", [account]).fetchone(), (7 * account,))

    return with_psycopg(run)


def insert(connection, client, step):
    connection.execute("INSERT INTO payments (client, step) VALUES (%s, %s)", [client, step])


def first_client_stages(connection, client, step):
    if client > 0:
        return insert(connection, client, step)
    with connection.transaction():
        connection.execute("CREATE TEMPORARY TABLE staged (client int, step int) ON COMMIT DROP")
        connection.execute("INSERT INTO staged VALUES (%s, %s)", [client, step])
        expect(connection.execute("INSERT INTO payments (client, step) TABLE staged").rowcount, 1)


def pgq_event(connection, client, step):
    connection.execute("SELECT pgq.insert_event('payments', 'paid', %s)", [f"{client} {step}"])


def pgmq():
    """Sends a message, receives it and archives it."""
    received = {}

    def run(connection, client, step):
        if step % 3 == 0:
            connection.execute("SELECT pgmq.send('payments', jsonb_build_object('client', %s, 'step', %s))", [client, step])
        elif step % 3 == 1:
            sql = "SELECT msg_id, message FROM pgmq.read('payments', 600, 1, jsonb_build_object('client', %s))"
            received[client], message = connection.execute(sql, [client]).fetchone()
            expect(message, {"client": client, "step": step - 1})
        else:
            expect(connection.execute("SELECT pgmq.archive('payments', %s::bigint)", [received[client]]).fetchone(), (True,))

    return with_psycopg(run)


ORDER_STEPS = ("new_order", "order_status", "payment")


def expect_order_result(found, step):
    expect(found, 55 if step % 3 == 1 else step // 3 + 1)


def call_procedure(connection, client, step):
    expect_order_result(connection.execute(f"CALL call_{ORDER_STEPS[step % 3]}({client}, {step}, NULL)").fetchone()[0], step)


def execute_prepared(connection, client, step):
    """Like HammerDB, it binds and executes a statement created with SQL's PREPARE."""
    result = connection.pgconn.exec_prepared(ORDER_STEPS[step % 3].encode(), [b"%d" % client, b"%d" % step])
    expect(result.error_message, b"")
    expect_order_result(int(result.get_value(0, 0)), step)


def in_threads(start):
    async def started():
        run, threads = await asyncio.to_thread(start), [concurrent.futures.ThreadPoolExecutor(1) for _ in range(CLIENTS)]
        return lambda client, step: asyncio.wrap_future(threads[client].submit(run, client, step))

    return started


APPLICATIONS = {
    "asyncpg": asyncpg_pool,
    "django-search-path": in_threads(django_search_path),
    "temporary-tables": in_threads(lambda: reads_and(first_client_stages)),
    "pgq": in_threads(lambda: reads_and(pgq_event)),
    "partman-triggers": in_threads(lambda: reads_and(insert)),
    "pgmq": in_threads(pgmq),
    "order-procedures": in_threads(lambda: with_psycopg(call_procedure)),
    "order-functions": in_threads(lambda: with_psycopg(execute_prepared, [f"PREPARE {name} (int, int) AS SELECT {name}($1, $2)" for name in ORDER_STEPS])),
}


async def main():
    run = await APPLICATIONS[NAME]()

    async def steps(client, first, end):
        for step in range(first, end):
            try:
                await run(client, step)
            except Exception as error:
                print("error", *str(error).split())

    for line in sys.stdin:
        await asyncio.gather(*(steps(client, *map(int, line.split())) for client in range(CLIENTS)))
        print("done", flush=True)


asyncio.run(main())
