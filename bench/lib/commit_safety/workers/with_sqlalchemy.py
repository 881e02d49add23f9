"""The worker for SQLAlchemy and its pool, on psycopg."""

import contextlib
import threading
import time
from collections.abc import Iterator

import sqlalchemy

from protocol import POOL_SIZE, Request, serve_threads

engine = sqlalchemy.create_engine("postgresql+psycopg://", pool_size=POOL_SIZE, max_overflow=0)


@contextlib.contextmanager
def cancel_after(seconds: float, connection: sqlalchemy.Connection) -> Iterator[None]:
    timer = threading.Timer(seconds, connection.connection.driver_connection.cancel_safe)
    timer.start()
    try:
        yield
    finally:
        # A late cancel request would hit the connection's next user.
        timer.cancel()
        timer.join()


def run_steps(connection: sqlalchemy.Connection, request: Request) -> None:
    for verb, argument in request.steps:
        if verb == "pause":
            time.sleep(int(argument) / 1000)
        elif verb == "try":
            with request.catching(), connection.begin_nested():
                connection.execute(sqlalchemy.text(argument), {"token": request.token})
        else:
            connection.execute(sqlalchemy.text(argument), {"token": request.token})


def run(request: Request) -> None:
    with engine.connect() as connection, contextlib.ExitStack() as stack:
        if request.timeout:
            stack.enter_context(cancel_after(request.timeout, connection))
        if request.ending == "autocommit":
            request.before_end()
            run_steps(connection.execution_options(isolation_level="AUTOCOMMIT"), request)
        else:
            run_steps(connection, request)
            request.before_end()
            (connection.commit if request.ending == "commit" else connection.rollback)()
        request.after_end()


serve_threads(sqlalchemy.__version__, run)
