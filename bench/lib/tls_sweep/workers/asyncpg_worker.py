"""The worker for asyncpg."""

import asyncio
import hashlib
import io
import ssl
import sys
from collections import deque

import asyncpg

payloads: asyncio.Queue[str] = asyncio.Queue()


async def read(connection: asyncpg.Connection, command: str, argument: str) -> str:
    if command == "notifications":
        return "".join([await payloads.get() for _ in range(int(argument))])
    # asyncpg writes LISTEN and COPY itself.
    if argument.startswith("LISTEN "):
        await connection.add_listener(argument.split()[1], lambda *details: payloads.put_nowait(details[-1]))
        return ""
    if command == "copy":
        data = io.BytesIO()
        await connection.copy_from_query(argument.removeprefix("COPY (").removesuffix(") TO STDOUT"), output=data)
        return data.getvalue().decode()
    try:
        return "".join(text for (text,) in await connection.fetch(argument))
    except asyncpg.RaiseError as error:
        return str(error.message)


async def main() -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_alpn_protocols(["postgresql"])
    connections: deque[asyncpg.Connection] = deque()
    print(asyncpg.__version__, flush=True)
    for line in sys.stdin:
        command, argument = line[:-1].split(" ", 1)
        text = ""
        if command == "connect":
            port, negotiation = argument.split()
            url = f"postgresql://postgres@127.0.0.1:{port}/postgres"
            connections.append(await asyncpg.connect(url, ssl=context, direct_tls=negotiation == "direct"))
        elif command == "close":
            await connections.popleft().close()
        else:
            text = await read(connections[0], command, argument)
        print(hashlib.sha256(text.encode()).hexdigest(), flush=True)


if __name__ == "__main__":
    asyncio.run(main())
