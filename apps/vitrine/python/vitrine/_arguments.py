"""Checks arguments, so that a mistake is reported by its Python name."""

import time


def deadline_after(timeout: float) -> float:
    """A time of `time.monotonic()`."""
    if not isinstance(timeout, int | float):
        raise TypeError(f"timeout must be a number of seconds, not {timeout!r}")
    return time.monotonic() + timeout


def require_integer(name: str, value: int) -> None:
    if not isinstance(value, int) or isinstance(value, bool):
        raise TypeError(f"{name} must be an integer, not {value!r}")
