"""Processes that watch the pooler all day: a bystander, a metrics scraper and an open dashboard."""

import contextlib
import http.client
import itertools
import os
import time
from multiprocessing.connection import Connection

from lib.large_installation.pooler import Pooler


def stand_by(pooler: Pooler, reactors: int, pipe: Connection) -> None:
    """Sends SELECT 1 every 2 ms, and reports the waits in milliseconds whenever the pipe asks for them."""
    waits: list[float] = []

    # Consecutive connections go to different event loops.
    for client in itertools.cycle([pooler.connect("bystander") for _ in range(reactors)]):
        start = time.monotonic()
        client.query("SELECT 1")
        waits.append((time.monotonic() - start) * 1000)
        if pipe.poll(0.002):
            pipe.recv()
            pipe.send(sorted(waits))
            waits = []


def scrape(pooler: Pooler) -> None:
    """Reads the metrics and the dashboard's client list. PgBouncer gets the commands of its exporter."""
    os.nice(10)
    console = None if pooler.is_dcp else pooler.connect("pgbouncer")
    while True:
        if console:
            for subject in "POOLS", "STATS", "DATABASES", "LISTS":
                console.query(f"SHOW {subject}")
        else:
            download(pooler, "/metrics")
            download(pooler, "/api/clients?database=app&user=postgres")
        time.sleep(5)


def follow_dashboard(pooler: Pooler) -> None:
    os.nice(10)
    while True:
        download(pooler, "/api/events")
        time.sleep(1)


def download(pooler: Pooler, path: str) -> None:
    # An online restart ends open connections.
    with (
        contextlib.suppress(ConnectionError, http.client.IncompleteRead),
        contextlib.closing(http.client.HTTPConnection("127.0.0.1", pooler.web_port)) as connection,
    ):
        connection.request("GET", path)
        response = connection.getresponse()
        if response.status != http.client.OK:
            raise RuntimeError(f"{path} returned status {response.status}")
        while response.read1(1 << 16):
            pass
