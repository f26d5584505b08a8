"""Dumps a database without loss, loads such a dump, and compares the result with its source."""
