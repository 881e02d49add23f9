"""A driver's process. It prints its version, and then answers each command with the SHA-256 of the texts that it read.

connect PORT NEGOTIATION  opens one more connection. All other commands use the oldest one
rows SQL                  reads the first column
copy SQL                  reads the data of a COPY TO
error SQL                 reads the error's message
notifications COUNT       waits for this many payloads
close
"""

import select
import subprocess
from collections.abc import Sequence

START_TIMEOUT = 120


class WorkerError(Exception):
    pass


class Worker:
    def __init__(self, command: Sequence[str], timeout: int) -> None:
        self.command, self.timeout = command, timeout
        self.start()

    def start(self) -> None:
        self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.version = self.read(START_TIMEOUT)

    def ask(self, command: str, argument: object = "") -> str:
        print(command, argument, file=self.process.stdin, flush=True)
        return self.read(self.timeout)

    def read(self, timeout: int) -> str:
        assert self.process.stdout
        if not select.select([self.process.stdout], [], [], timeout)[0]:
            raise WorkerError("hangs")
        if not (line := self.process.stdout.readline()):
            raise WorkerError(f"the driver exited with {self.process.wait()}")
        return str(line).strip()

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
