"""The network in front of the database."""

import asyncio
import contextlib
from collections.abc import Iterator

from .database import Database


class Relay:
    """Leads to the current primary, as a virtual IP address does, and can hold back its replies."""

    def __init__(self, database: Database) -> None:
        self.database = database
        self.replies_pass = asyncio.Event()
        self.replies_pass.set()

    async def start(self) -> int:
        """Returns the port."""
        self.listener = await asyncio.start_server(self.connect, "127.0.0.1")
        return int(self.listener.sockets[0].getsockname()[1])

    @contextlib.contextmanager
    def holding_replies(self) -> Iterator[None]:
        self.replies_pass.clear()
        try:
            yield
        finally:
            self.replies_pass.set()

    async def connect(self, client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
        with contextlib.closing(to_client), contextlib.suppress(OSError, asyncio.CancelledError):
            server, to_server = await asyncio.open_connection("127.0.0.1", self.database.primary.port)
            await asyncio.gather(copy(client, to_server), copy(server, to_client, self.replies_pass))


class DistantLink:
    """Leads to a host in another region. TCP's handshake takes a round trip too."""

    def __init__(self, port: int, round_trip: float) -> None:
        self.port, self.round_trip = port, round_trip

    async def start(self) -> int:
        """Returns the port."""
        self.listener = await asyncio.start_server(self.connect, "127.0.0.1")
        return int(self.listener.sockets[0].getsockname()[1])

    async def connect(self, client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
        with contextlib.closing(to_client), contextlib.suppress(OSError, asyncio.CancelledError):
            await asyncio.sleep(self.round_trip)
            server, to_server = await asyncio.open_connection("127.0.0.1", self.port)
            await asyncio.gather(self.carry(client, to_server), self.carry(server, to_client))

    async def carry(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        loop, delayed = asyncio.get_running_loop(), asyncio.StreamReader()
        delivery = asyncio.create_task(copy(delayed, writer))
        with contextlib.suppress(OSError):
            while data := await reader.read(1 << 16):
                loop.call_later(self.round_trip / 2, delayed.feed_data, data)
        loop.call_later(self.round_trip / 2, delayed.feed_eof)
        await delivery


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, gate: asyncio.Event | None = None) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while data := await reader.read(1 << 16):
            if gate:
                await gate.wait()
            writer.write(data)
            await writer.drain()
