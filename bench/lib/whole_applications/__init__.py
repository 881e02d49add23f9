"""The parts of bench/applications."""
