"""Prints the results."""

from collections import Counter
from collections.abc import Sequence

from .audit import Kind
from .experiment import Result
from .workload import Outcome

COLUMNS = ("faults", "committed", "rolled back", "failed", "unknown", *Kind, "recovery")
EXAMPLES = 3


def print_row(title: str, cells: Sequence[object]) -> None:
    aligned = (f"{cell!s:>{max(len(column), 6)}}" for column, cell in zip(COLUMNS, cells, strict=True))
    print(f"{title:23}", *aligned, sep="  ", flush=True)


def print_header(title: str) -> None:
    print()
    print_row(title, COLUMNS)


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
    counts = [*(outcomes[outcome] for outcome in Outcome), *(kinds[kind] for kind in Kind)]
    print_row(title, [faults, *counts, f"{max(recoveries, default=0):.1f} s"])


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


def print_summary(results: Sequence[Result], is_verbose: bool) -> None:
    for settings in dict.fromkeys(result.plan.setup.settings for result in results):
        group = [result for result in results if result.plan.setup.settings == settings]
        print_header(f"settings: {settings}")
        for driver in group[0].versions:
            print_totals(driver, group, driver)
        print_totals("total", group)
    print_violations(results, is_verbose)
    faults = Counter(fault for result in results for fault in result.plan.faults)
    print("\ndrivers:", ", ".join(f"{name} {version}" for name, version in results[0].versions.items()))
    print("faults:", ", ".join(f"{count} {fault}" for fault, count in faults.items()))
    print("violations:", sum(len(result.violations) for result in results))
