# SPDX-License-Identifier: Apache-2.0
"""Reads the resource usage of a running process from the kernel."""

import re
import time
from pathlib import Path


def cpu_seconds(pid: int) -> float:
    """Returns user plus system CPU time with nanosecond resolution. /proc/PID/stat only counts ticks of 10 ms."""
    # This is the clock id that clock_getcpuclockid(3) returns.
    return time.clock_gettime((~pid << 3) | 2)


def anonymous_bytes(pid: int) -> int:
    """Returns the resident anonymous memory."""
    found = re.search(r"RssAnon:\s+(\d+) kB", Path(f"/proc/{pid}/status").read_text())
    assert found is not None
    return int(found[1]) * 1024
