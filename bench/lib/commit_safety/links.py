"""The networks between some clients and dcp. dcp must see their effect in TCP, so an ordinary relay would not do."""

import asyncio
import contextlib
import enum
import fcntl
import os
import socket
import struct

from lib.suites import run

from .relay import copy

TUN = "/dev/net/tun"
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000


class Link(enum.Enum):
    LOCAL = enum.auto()
    SLOW = enum.auto()
    FAR = enum.auto()


class SlowReader:
    """Reads 1 MB/s through a small window, so that a large response waits in the kernel of dcp's host."""

    WINDOW, SEGMENT, BYTES_PER_SECOND = 16_000, 1400, 1e6

    def __init__(self, port: int) -> None:
        self.port = port

    async def start(self) -> int:
        """Returns the port."""
        self.listener = await asyncio.start_server(self.connect, "127.0.0.1")
        return int(self.listener.sockets[0].getsockname()[1])

    async def connect(self, client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
        with (
            contextlib.closing(to_client),
            socket.socket() as line,
            contextlib.suppress(OSError, asyncio.CancelledError),
        ):
            line.setblocking(False)
            line.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, self.WINDOW)
            line.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, self.SEGMENT)
            await asyncio.get_running_loop().sock_connect(line, ("127.0.0.1", self.port))
            # asyncio's own reader would empty the kernel's buffer at once.
            _, to_server = await asyncio.open_connection(sock=line.dup())
            assert isinstance(to_server.transport, asyncio.ReadTransport)
            to_server.transport.pause_reading()
            await asyncio.gather(copy(client, to_server), self.read_slowly(line, to_client))

    async def read_slowly(self, line: socket.socket, to_client: asyncio.StreamWriter) -> None:
        with contextlib.closing(to_client), contextlib.suppress(OSError):
            while data := await asyncio.get_running_loop().sock_recv(line, 2 * self.WINDOW):
                to_client.write(data)
                await asyncio.sleep(len(data) / self.BYTES_PER_SECOND)


class FarHost:
    """Delays each IP packet for ADDRESS, and sends it back as if it came from there. That leads to LOCAL_ADDRESS.

    It needs root, and belongs in a network namespace.
    """

    LOCAL_ADDRESS, ADDRESS, ROUND_TRIP = "192.0.2.1", "192.0.2.2", 0.12

    @staticmethod
    def is_available() -> bool:
        return os.geteuid() == 0 and os.path.exists(TUN)

    def start(self) -> None:
        self.device = os.open(TUN, os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(self.device, TUNSETIFF, struct.pack("16sH22x", b"far", IFF_TUN | IFF_NO_PI))
        run(["ip", "address", "add", self.LOCAL_ADDRESS, "peer", self.ADDRESS, "dev", "far"])
        run(["ip", "link", "set", "far", "mtu", "16000", "up"])
        asyncio.get_running_loop().add_reader(self.device, self.reflect)

    def reflect(self) -> None:
        packet = os.read(self.device, 1 << 16)
        if packet[0] >> 4 == 4:
            # Swapping the two addresses changes no checksum.
            reflected = packet[:12] + packet[16:20] + packet[12:16] + packet[20:]
            asyncio.get_running_loop().call_later(self.ROUND_TRIP / 2, os.write, self.device, reflected)
