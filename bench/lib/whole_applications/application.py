"""The base classes of the applications."""

import base64
import contextlib
import http.client
import json
import subprocess
import threading
from collections.abc import Mapping
from typing import ClassVar

from .packages import CACHE, Debian, Packages
from .sandbox import TIMEOUT, Sandbox, StepError, kill_group

USERS, SERVICE_PORT = 8, 8080


def basic_login(user: str, password: str) -> dict[str, str]:
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


def expect(text: str, answer: str) -> None:
    if text not in answer:
        raise StepError(f"expected {text} in: {answer}")


class Application:
    """A visit stores its unique token in several related rows. `check` joins them into one row of tokens per visit."""

    name: ClassVar[str]
    packages: ClassVar[Packages]
    check: ClassVar[str]
    # The pooler settings that this application needs.
    settings: Mapping[str, str] = {}
    # The headers of every HTTP request.
    headers: Mapping[str, str] = {}

    def __init__(self, sandbox: Sandbox, port: int) -> None:
        self.sandbox, self.port, self.files = sandbox, port, CACHE / self.name
        self.url = f"postgresql://app:app@127.0.0.1:{port}/app"
        sandbox.environment |= {"DATABASE_PORT": str(port), "PYTHONPYCACHEPREFIX": str(self.files / "bytecode")}
        if isinstance(self.packages, Debian):
            sandbox.overlay(self.files)

    def install(self) -> None:
        """Creates the schema with the application's own installer, and starts the application."""
        raise NotImplementedError

    def visit(self, user: int, token: str) -> None:
        """Does one user's work. Each user has a thread."""
        raise NotImplementedError

    def finish(self) -> None:
        """Runs the work that the visits have deferred."""

    def request(self, method: str, path: str, body: object = None, content_type: str = "application/json") -> str:
        text = body if body is None or isinstance(body, str) else json.dumps(body)
        headers = {**self.headers, **({} if body is None else {"Content-Type": content_type})}
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", SERVICE_PORT, timeout=TIMEOUT)) as connection:
            connection.request(method, path, text, headers)
            response = connection.getresponse()
            answer = response.read().decode(errors="replace")
        if response.status >= 300:
            raise StepError(f"{method} {path}: {response.status} {answer}")
        return answer


class Worker:
    """A long-lived process that reads a token on each line, and answers with "done" or "error TEXT"."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process

    def visit(self, token: str) -> None:
        assert self.process.stdin and self.process.stdout
        watchdog = threading.Timer(TIMEOUT, kill_group, [self.process])
        watchdog.start()
        try:
            print(token, file=self.process.stdin, flush=True)
            if (answer := self.process.stdout.readline()) != "done\n":
                raise StepError(answer or "the worker has exited")
        finally:
            watchdog.cancel()


class WorkerApplication(Application):
    """Each user has a process that calls the application's own classes, as in a preforking web server."""

    def start_workers(self, *command: object) -> None:
        self.workers = [Worker(self.sandbox.start(*command, piped=True)) for _ in range(USERS)]

    def visit(self, user: int, token: str) -> None:
        self.workers[user].visit(token)
