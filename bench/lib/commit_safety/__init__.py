"""The parts of bench/commit-safety."""
