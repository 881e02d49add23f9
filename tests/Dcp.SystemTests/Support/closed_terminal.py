"""closed_terminal.py TEXT COMMAND...: closes the command's terminal when it shows TEXT, and exits with its status."""

import os
import pty
import signal
import sys

text, command = sys.argv[1].encode(), sys.argv[2:]
child, terminal = pty.fork()
if child == 0:
    signal.signal(signal.SIGHUP, signal.SIG_DFL)
    # Under GitHub Actions, the progress bars would be off.
    os.execve(command[0], command, os.environ | {"TERM": "xterm", "GITHUB_ACTIONS": "false"})
shown = b""
try:
    while text not in shown:
        shown += os.read(terminal, 4096)
finally:
    sys.stdout.buffer.write(shown)
os.close(terminal)
sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
