"""The faults. Each returns when all servers are running again."""

import asyncio
import random
from collections.abc import Awaitable, Callable

from .stack import Stack

FAR_FAILOVER = "far-failover"
DETECTION_SECONDS = 10


async def lose_replies(stack: Stack) -> None:
    """Restarts the proxy after it has delivered requests, and before their replies arrive."""
    with stack.relay.holding_replies():
        await asyncio.sleep(random.uniform(0.05, 0.25))
        await stack.restart_proxy()


async def fail_over_far(stack: Stack) -> None:
    """Promotes a standby in another region, while the old primary keeps running.

    At first, the old primary's commits wait for the standby that it has lost. Then it acknowledges them, as a primary
    that nothing has fenced would. If dcp still uses it by then, these writes are lost.
    """
    database, old_primary = stack.database, stack.database.primary
    for step in (database.standby.commit_alone, database.wait_for_standby, database.promote):
        await asyncio.to_thread(step)
    await asyncio.sleep(DETECTION_SECONDS)
    await asyncio.to_thread(old_primary.commit_alone)


FAULTS: dict[str, Callable[[Stack], Awaitable[None]]] = {
    "restart": lambda stack: asyncio.to_thread(stack.database.restart),
    "lost-replies": lose_replies,
    "crash": lambda stack: asyncio.to_thread(stack.database.crash),
    "proxy-restart": Stack.restart_proxy,
    "online-restart": Stack.restart_online,
    "failover": lambda stack: asyncio.to_thread(stack.database.fail_over),
    FAR_FAILOVER: fail_over_far,
}
PROXY_FAULTS = ("lost-replies", "proxy-restart")
