"""The parts of the scripts in bench."""
