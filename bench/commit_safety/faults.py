"""The faults. Each returns when all servers are running again."""

import asyncio
import random
from collections.abc import Awaitable, Callable

from .stack import Stack


async def lose_replies(stack: Stack) -> None:
    """Restarts the proxy after it has delivered requests, and before their replies arrive."""
    with stack.relay.holding_replies():
        await asyncio.sleep(random.uniform(0.05, 0.25))
        await stack.restart_proxy()


FAULTS: dict[str, Callable[[Stack], Awaitable[None]]] = {
    "restart": lambda stack: asyncio.to_thread(stack.database.restart),
    "lost-replies": lose_replies,
    "crash": lambda stack: asyncio.to_thread(stack.database.crash),
    "proxy-restart": Stack.restart_proxy,
    "online-restart": Stack.restart_online,
    "failover": lambda stack: asyncio.to_thread(stack.database.fail_over),
}
PROXY_FAULTS = ("lost-replies", "proxy-restart")
