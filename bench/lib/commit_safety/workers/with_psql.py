"""The worker for psql. Each request is a script, and psql's exit status is its outcome."""

import subprocess

from protocol import Request, serve_threads


def run(request: Request) -> None:
    lines = [
        f"select pg_sleep({argument} / 1000.0);" if verb == "pause" else f"{argument};"
        for verb, argument in request.steps
    ]
    # Autocommit scripts run without ON_ERROR_STOP. They rely on psql to stop when it loses its connection.
    if request.ending != "autocommit":
        lines = [r"\set ON_ERROR_STOP on", "begin;", *lines, f"{request.ending};"]
    command = ["psql", "-Xq", "-v", "VERBOSITY=verbose", "-v", f"token={request.token}", "-f", "-"]
    request.before_end()
    psql = subprocess.run(command, input="\n".join(lines), capture_output=True, text=True, check=False)
    if psql.stderr:
        request.errors.append(f"[exit {psql.returncode}] {psql.stderr}")
    if psql.returncode == 0:
        request.after_end()


serve_threads(subprocess.check_output(["psql", "--version"], text=True).split()[2], run)
