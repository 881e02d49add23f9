"""Tests of tests/mutate that need no build. MutationToolTests runs them."""

import runpy
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest import mock

TOOL = runpy.run_path(str(Path(__file__).with_name("mutate")))


def find_mutants(source: str) -> list[Any]:
    with tempfile.NamedTemporaryFile("w", suffix=".cs") as file:
        file.write(source)
        file.flush()
        return list(TOOL["find_mutants"]([Path(file.name)]))


def find_survivors(fails: Callable[[set[str], str], bool], recorded: str = "abc") -> list[str]:
    """Runs the mutants a, b and c against three tests, of which only the first counts as quick."""
    mutants = find_mutants("if (a || b || c)")
    tests = ["first", "second", "third"]
    keys = [mutant.key for mutant in mutants if mutant.text in recorded]
    trial = TOOL["Trial"](mutants, {name: {"seconds": 60, "mutants": keys} for name in tests})

    def run(active: list[Any], names: set[str], *_: str) -> object:
        failed = {name for name in names if fails({mutant.text for mutant in active}, name)}
        return TOOL["Failure"](failed, min(failed)) if failed else None

    with mock.patch.object(trial, "run", run):
        return [mutant.text for mutant in trial.find_survivors()]


class MutateTests(unittest.TestCase):
    def test_each_operand_gets_the_value_that_decides_nothing(self) -> None:
        for source, expected in {
            "if (a)": {"a": False},
            "if (a && (b || F(c && d)))": {"a": True, "b": False, "F(c && d)": False},
            "if ((a) == (b) || c == ')')": {"(a) == (b)": False, "c == ')'": False},
            "if (a ? b : c && d)": {"a ? b : c && d": False},
            'F("if (a)"); // if (b)': {},
            "if (a is not { } b || c)": {"c": False},
            "if (a is not var (b, c) || d)": {"d": False},
            "if (a is var (b, c) && b)": {"b": True},
            "if (a is { } b && b.C)": {"b.C": True},
        }.items():
            self.assertEqual(expected, {mutant.text: mutant.value for mutant in find_mutants(source)})

    def test_a_switch_is_asked_only_when_it_would_change_the_value(self) -> None:
        source = "if (a && b || c)"
        self.assertEqual(
            "if (((a) || Mutant.IsOn(0)) && ((b) || Mutant.IsOn(1)) || ((c) && !Mutant.IsOn(2)))",
            TOOL["insert_switches"](source, find_mutants(source)).splitlines()[0],
        )

    def test_a_caught_mutant_does_not_hide_another(self) -> None:
        def fails(active: set[str], test: str) -> bool:
            return (test == "second" and "a" in active) or (test == "third" and "b" in active and "a" not in active)

        self.assertEqual(["c"], find_survivors(fails))

    def test_a_test_catches_a_mutant_that_the_recording_has_missed(self) -> None:
        self.assertEqual(["a", "c"], find_survivors(lambda active, test: test == "third" and "b" in active, "a"))

    def test_a_condition_is_undecided_if_no_test_has_recorded_it(self) -> None:
        a, b = find_mutants("if (a || b)")
        self.assertEqual([b], TOOL["find_undecided"]([a, b], {"test": {"seconds": 1, "mutants": [a.key]}}))

    def test_a_failure_that_needs_two_mutants_catches_neither(self) -> None:
        self.assertEqual(["a", "b", "c"], find_survivors(lambda active, _: {"a", "b"} <= active))


if __name__ == "__main__":
    unittest.main(buffer=True)
