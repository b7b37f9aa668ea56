# SPDX-License-Identifier: Apache-2.0
"""All waiting in tests goes through this module, which waits for a condition with a deadline.

Time limits are multiplied by QDRANTD_TEST_SLOWDOWN (default 1), which sanitizer runs raise.
"""

import os
import threading
import time

SLOWDOWN = float(os.environ.get("QDRANTD_TEST_SLOWDOWN", "1"))


class Deadline:
    """A point in time that several waits can share."""

    def __init__(self, seconds):
        self._end = time.monotonic() + seconds * SLOWDOWN

    def left(self):
        return max(0.0, self._end - time.monotonic())

    def passed(self):
        return self.left() == 0.0


class WaitTimeout(AssertionError):
    """A condition did not become true in time."""


class RequestRejected(AssertionError):
    """A request returned an error instead of a result. `wait_until` treats this as a false condition and retries."""


def wait_until(condition, what, seconds=30.0, poll=0.01):
    """Polls `condition` until it returns a true value, and returns that value. Fails after `seconds`.

    `what` describes the condition, as a string or a function that returns one.
    """
    deadline = Deadline(seconds)
    pause = threading.Event()
    while True:
        rejection = None
        try:
            if value := condition():
                return value
        except RequestRejected as rejected:
            rejection = rejected
        if deadline.passed():
            raise WaitTimeout(f"timed out after {seconds * SLOWDOWN:g} s waiting until: {what() if callable(what) else what}") from rejection
        pause.wait(min(poll, deadline.left() or poll))


def let_run(seconds, stop=None):
    """Lets other threads run for `seconds` as part of a fault schedule, or until the event `stop` is set."""
    (stop or threading.Event()).wait(seconds)
