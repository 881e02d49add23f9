"""One run of one application on one route."""

import http.client
import subprocess
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from .application import USERS, Application
from .database import Activity, Database, form_of
from .routes import Route
from .sandbox import Sandbox, StepError

VISITS_PER_ROUND = 3
FAILURES = (StepError, OSError, subprocess.TimeoutExpired, http.client.HTTPException)
ROW = "{:22} {:10} {:>7} {:>6} {:>7} {:>5} {:>11} {:>6}"
HEADER = ROW.format("application", "route", "failed", "wrong", "logins", "log", "statements", "own")


@dataclass
class Result:
    succeeded: list[str] = field(default_factory=list)
    errors: dict[str, str] = field(default_factory=dict)
    wrong: list[str] = field(default_factory=list)
    # The error that ended the run early.
    fatal: str = ""
    problems: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    statements: list[str] = field(default_factory=list)
    total: Activity = field(init=False)

    @property
    def works(self) -> bool:
        return not (self.fatal or self.errors or self.wrong or self.problems)

    def audit(self, rows: list[list[str]]) -> None:
        counts = Counter(row[0] for row in rows)
        self.wrong = [f"mixed row {row}" for row in rows if len(set(row)) > 1 and row[0] not in self.errors]
        self.wrong += [f"{counts[token]} rows for {token}" for token in self.succeeded if counts[token] != 1]

    def format(self, title: str, route: str, direct: "Result | None", verbose: bool) -> str:
        known = set(map(form_of, (direct or self).total.statements))
        own = Counter(text[:150] for text in self.statements if form_of(text) not in known)
        outcome = ("stopped", "-") if self.fatal else (len(self.errors), len(self.wrong))
        load = (self.total.logins, self.total.complaints.total(), len(self.statements), own.total() if direct else "-")
        notes = [self.fatal, *list(self.errors.values())[:1], *self.wrong[:1]]
        notes += [f"remaining problem: {problem}" for problem in dict.fromkeys(self.problems)]
        notes += [f"dcp warned: {warning}" for warning in dict.fromkeys(self.warnings)]
        if verbose:
            notes += [f"{count} in the log: {text}" for text, count in self.total.complaints.most_common(4)]
            notes += [f"{count} own: {text}" for text, count in own.most_common(6)]
        lines = [f"    {' '.join(note.split())[:900]}" for note in notes if note]
        return "\n".join([ROW.format(title, route, *outcome, *load), *lines])


def serve_round(application: Application, number: int, result: Result, meanwhile: Callable[[], None]) -> None:
    def browse(user: int) -> None:
        for visit in range(VISITS_PER_ROUND):
            token = f"visit{number}{user}{visit}"
            try:
                application.visit(user, token)
                result.succeeded.append(token)
            except FAILURES as error:
                result.errors[token] = str(error)

    with ThreadPoolExecutor(USERS) as threads:
        users = [threads.submit(browse, user) for user in range(USERS)]
        meanwhile()
        for user in users:
            user.result()


def run_trial(kind: type[Application], route: Route, database: Database) -> Result:
    database.recreate()
    result, start, step = Result(), database.log_position(), "installation"
    with Sandbox(route.directory / "pooler") as pooler, Sandbox(route.directory / "application") as sandbox:
        try:
            application = kind(sandbox, route.start(pooler))
            application.install()
            installed, step = database.log_position(), "visits"
            for number, meanwhile in enumerate((lambda: None, lambda: route.restart(pooler), lambda: None)):
                serve_round(application, number, result, meanwhile)
            application.finish()
            result.statements = database.activity_since(installed).statements
            if result.succeeded:
                result.audit(database.query(kind.check))
            step = "problems"
            # The old process is listed as info for as long as it has the application's listeners.
            result.problems = route.remaining_problems(pooler, "warning")
        except FAILURES as error:
            result.fatal = f"{step}: {error}"
        result.total = database.activity_since(start)
        result.warnings = route.warnings(pooler)
        sandbox.close()
        try:
            if result.works:
                result.problems = route.remaining_problems(pooler, "info")
        except FAILURES as error:
            result.fatal = f"{step}: {error}"
    return result
