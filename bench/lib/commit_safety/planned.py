"""The planned events: everything with which an operator ends clients gracefully. Each returns when it is over."""

import asyncio
import functools
from collections.abc import Awaitable, Callable

from lib.suites import USER

from .stack import Stack

# dcp gives a client whose lifetime has ended a minute to fall silent, and these clients never do.
GRACE_SECONDS = 63


async def drain(stack: Stack) -> None:
    await asyncio.gather(*(stack.run_console(f'DRAIN "{each}"', f'ACCEPT "{each}"') for each in stack.addresses))


async def shut_down(mode: str, stack: Stack) -> None:
    await stack.run_console(f"SHUTDOWN {mode}")
    await asyncio.to_thread(stack.dcp.process.wait)
    await asyncio.to_thread(stack.start_dcp)


async def retire_role(stack: Stack) -> None:
    stack.role = USER if stack.role == "postgres" else "postgres"
    stack.write_dcp_ini()
    await stack.run_console("RELOAD", "RECONNECT")


async def replace_servers(stack: Stack) -> None:
    await stack.run_console("RECONNECT", "WAIT_CLOSE")


async def restart_online(commands: tuple[str, ...], stack: Stack) -> None:
    """Waits for the old process, which ends after the commands or after shutdown_timeout."""
    old = stack.dcp
    await stack.restart_online()
    if commands:
        await stack.run_console(*commands)
    await asyncio.to_thread(old.process.wait)


async def end_lifetimes(command: str, stack: Stack) -> None:
    await stack.run_console(command)
    await asyncio.sleep(GRACE_SECONDS)
    await stack.run_console("SET client_lifetime = 0")


QUICK_EVENTS: dict[str, Callable[[Stack], Awaitable[None]]] = {
    "drain": drain,
    "wait-for-servers": functools.partial(shut_down, "WAIT_FOR_SERVERS"),
    "wait-for-clients": functools.partial(shut_down, "WAIT_FOR_CLIENTS"),
    "retired-role": retire_role,
    "wait-close": replace_servers,
    "old-process-timeout": functools.partial(restart_online, ()),
    "old-process-reconnect": functools.partial(restart_online, ("RECONNECT",)),
}
SLOW_EVENTS: dict[str, Callable[[Stack], Awaitable[None]]] = {
    "client-lifetime": functools.partial(end_lifetimes, "SET client_lifetime = 1"),
    "reconnect-clients": functools.partial(end_lifetimes, "RECONNECT_CLIENTS postgres 1"),
}
EVENTS = QUICK_EVENTS | SLOW_EVENTS
