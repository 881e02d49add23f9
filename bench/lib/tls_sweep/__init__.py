"""The parts of bench/tls-sweep."""
