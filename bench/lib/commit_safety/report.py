"""Prints the results."""

from collections import Counter
from collections.abc import Sequence

from .audit import Kind
from .experiment import Result
from .workload import Outcome

FAULT_KINDS = [kind for kind in Kind if kind != Kind.FAILED_COMMIT]
COLUMNS = ("faults", "committed", "rolled back", "failed", "unknown", *FAULT_KINDS, "recovery")
PLANNED_COLUMNS = ("events", "calls", "failed, but committed", "failed, not committed", "lost pool places")
EXAMPLES = 3
ERROR_LENGTH = 100


def print_row(title: str, cells: Sequence[object], columns: Sequence[str] = COLUMNS) -> None:
    aligned = (f"{cell!s:>{max(len(column), 7)}}" for column, cell in zip(columns, cells, strict=True))
    print(f"{title:28}", *aligned, sep="  ", flush=True)


def print_header(title: str, columns: Sequence[str] = COLUMNS) -> None:
    print()
    print_row(title, columns, columns)


def print_totals(title: str, results: Sequence[Result], driver: str | None = None) -> None:
    def is_included(name: str) -> bool:
        return driver in (None, name)

    outcomes = Counter(
        request.outcome
        for result in results
        for request in result.requests
        if is_included(request.driver) and request.program.parts
    )
    kinds = Counter(each.kind for result in results for each in result.violations if is_included(each.driver))
    recoveries = [time for result in results for name, time in result.slowest_recovery.items() if is_included(name)]
    faults = sum(len(result.plan.faults) for result in results)
    counts = [*(outcomes[outcome] for outcome in Outcome), *(kinds[kind] for kind in FAULT_KINDS)]
    print_row(title, [faults, *counts, f"{max(recoveries, default=0):.1f} s"])


def count_planned(results: Sequence[Result], driver: str | None) -> list[int]:
    requests = [each for result in results for each in result.requests if driver in (None, each.driver)]
    violations = [each for result in results for each in result.violations if driver in (None, each.driver)]
    failed, committed = sum(each.has_failed for each in requests), sum(each.kind != Kind.STUCK for each in violations)
    events = sum(len(result.plan.faults) for result in results)
    lost = sum(count for result in results for name, count in result.lost_places.items() if driver in (None, name))
    return [events, len(requests), committed, failed - committed, lost]


def print_planned_totals(result: Result) -> None:
    print_row(result.plan.directory.name, count_planned([result], None), PLANNED_COLUMNS)


def print_comparison(results: Sequence[Result], released: Sequence[Result]) -> None:
    """Prints a row for each driver, with the last release's failures in brackets."""
    print_header("planned events", PLANNED_COLUMNS)
    for driver in [*results[0].versions, None]:
        events, calls, *failures = count_planned(results, driver)
        before = [f" ({count})" if released else "" for count in count_planned(released, driver)[2:]]
        cells = [f"{count}{note}" for count, note in zip(failures, before, strict=True)]
        print_row(driver or "total", [events, calls, *cells], PLANNED_COLUMNS)
    if released:
        print("in brackets: the last release, in the same events")


def print_usual_errors(results: Sequence[Result]) -> None:
    print("\nthe most common errors in planned events")
    for driver in results[0].versions:
        failed = (each for result in results for each in result.requests if each.driver == driver and each.has_failed)
        for error, count in Counter(each.errors[:ERROR_LENGTH] for each in failed).most_common(EXAMPLES):
            print(f"{driver:28}  {count:6}  {error}")


def print_violations(results: Sequence[Result], is_verbose: bool) -> None:
    seen: Counter[tuple[Kind, str]] = Counter()
    lines = []
    for result in results:
        for violation in result.violations:
            seen[violation.kind, violation.driver] += 1
            if is_verbose or seen[violation.kind, violation.driver] <= EXAMPLES:
                line = f"{violation.kind}: {violation.driver}, {result.plan.setup}: {violation.evidence}"
                lines.append(line if is_verbose else line[:240])
    if lines:
        print("", *sorted(lines), sep="\n")


def print_summary(results: Sequence[Result], released: Sequence[Result], is_verbose: bool) -> None:
    accidents = [result for result in results if not result.plan.setup.pooling]
    for settings in dict.fromkeys(result.plan.setup.settings for result in accidents):
        group = [result for result in accidents if result.plan.setup.settings == settings]
        print_header(f"settings: {settings}")
        for driver in group[0].versions:
            print_totals(driver, group, driver)
        print_totals("total", group)
    if planned := [result for result in results if result.plan.setup.pooling]:
        print_comparison(planned, released)
        print_usual_errors(planned)
    print_violations(results, is_verbose)
    faults = Counter(fault for result in results for fault in result.plan.faults)
    print("\ndrivers:", ", ".join(f"{name} {version}" for name, version in results[-1].versions.items()))
    print("faults:", ", ".join(f"{count} {fault}" for fault, count in faults.items()))
    print("violations:", sum(len(result.violations) for result in results))
