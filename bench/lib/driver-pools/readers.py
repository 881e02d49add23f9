"""psycopg's readers for bench/pipelining: readers.py STATEMENTS CLIENTS. Answers PORT SECONDS with a count."""

import asyncio
import random
import sys
import time
from pathlib import Path

from psycopg import AsyncConnection

STATEMENTS = Path(sys.argv[1]).read_bytes().replace(b"?", b"%s").splitlines()


async def read(connection: AsyncConnection, ends_at: float) -> int:
    count = 0
    while time.monotonic() < ends_at:
        await (await connection.execute(random.choice(STATEMENTS), [random.randrange(40000, 100000)])).fetchall()
        count += 1
    return count


async def main() -> None:
    pools: dict[str, list[AsyncConnection]] = {}
    for line in sys.stdin:
        port, seconds = line.split()
        if port not in pools:
            url = f"postgresql://postgres@127.0.0.1:{port}/postgres?sslmode=disable"
            pools[port] = [await AsyncConnection.connect(url, autocommit=True) for _ in range(int(sys.argv[2]))]
        ends_at = time.monotonic() + int(seconds)
        print(sum(await asyncio.gather(*(read(connection, ends_at) for connection in pools[port]))), flush=True)


asyncio.run(main())
