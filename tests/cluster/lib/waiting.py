"""Tests wait for a condition instead of sleeping, so that a slow machine only makes them slower."""

import time


def wait_until(condition, what, seconds=60, pause_s=0.1):
    """Returns the first true result of the condition."""
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < deadline, f"not within {seconds} s: {what}"
        time.sleep(pause_s)
    return result
