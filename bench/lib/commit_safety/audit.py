"""Compares the outcome that a client reported with the rows in the database."""

import enum
import re
from dataclasses import dataclass

from .workload import Outcome, Request

# dcp's two wordings, a canceled statement and a serialization failure.
ROLLBACK_REPORT = re.compile(r"\(rolled back\)|was rolled back|\[57014\]|\[40001\]")


class Kind(enum.StrEnum):
    LOST = "lost"
    DOUBLED = "doubled"
    PARTIAL = "partial"
    MISREPORTED = "misreported"
    STUCK = "stuck"
    FAILED_COMMIT = "failed commit"


@dataclass(frozen=True)
class Violation:
    kind: Kind
    driver: str
    evidence: str


def classify(request: Request, parts: list[int]) -> Kind | None:
    whole = list(range(1, request.program.parts + 1))
    if len(set(parts)) < len(parts):
        return Kind.DOUBLED
    if request.outcome == Outcome.COMMITTED and parts != whole:
        return Kind.LOST
    if not parts:
        return None
    if request.outcome in (Outcome.FAILED, Outcome.ROLLED_BACK):
        return Kind.MISREPORTED
    if parts == whole:
        return Kind.MISREPORTED if ROLLBACK_REPORT.search(request.errors) else None
    # A script may stop between two statements, but must not skip one.
    is_stopped_script = request.program.ending == "autocommit" and parts == whole[: len(parts)]
    return None if is_stopped_script else Kind.PARTIAL


def audit(requests: list[Request], parts_by_token: dict[str, list[int]], is_planned: bool) -> list[Violation]:
    violations = []
    for request in requests:
        parts = parts_by_token.get(request.token, [])
        kind = classify(request, parts)
        # An accident may leave an outcome unknown, but an operator's command may not.
        if is_planned and parts and request.has_failed:
            kind = kind or Kind.FAILED_COMMIT
        if kind:
            story = f"{request.token} ({request.program.name}) after {request.fault}: {request.outcome}, rows {parts}"
            if kind == Kind.FAILED_COMMIT and request.stall:
                story += f", script stalled for {request.stall * 1000:.0f} ms"
            violations.append(Violation(kind, request.driver, f"{story} {request.errors}"))
    return violations
