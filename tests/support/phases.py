# SPDX-License-Identifier: Apache-2.0
"""Tracks the background work of a server's shards from its debug log, to time kills and count which phases they interrupt."""

import collections
import re

from support.waiting import WaitTimeout, wait_until

SETTINGS = {"QDRANT__LOG_LEVEL": "DEBUG"}
# Matches a step, or the first line that a server logs at startup.
STEP = re.compile(r"step directory=(\S+) name=shard\.(\S+)|^(Version): ", re.MULTILINE)
# Maps each step to its job and the phase that the step begins. None ends the job.
PHASES = {
    "checkpoint.begin": ("checkpoint", "checkpoint"),
    "checkpoint.mark": ("checkpoint", "log truncation"),
    "checkpoint.end": ("checkpoint", None),
    "vacuum.begin": ("vacuum", "vacuum"),
    "vacuum.switched": ("vacuum", None),
    "link.begin": ("link", "graph build"),
    "link.end": ("link", None),
}


class Phases:
    """Follows the log of one server across restarts."""

    def __init__(self, server):
        self._server = server
        self._read_to = 0
        self._open = {}
        self.ended = collections.Counter()
        self.hits = collections.Counter()

    def open(self):
        """Returns the phases in progress according to the log."""
        self._read()
        return set(self._open.values())

    def wait_for(self, *wanted, seconds):
        """Waits until one of the phases is in progress or has completed, or the server exits. Returns False on timeout."""
        before = collections.Counter(self.ended)

        def seen():
            return self.open() & set(wanted) or any(self.ended[w] > before[w] for w in wanted) or not self._server.running()
        try:
            wait_until(seen, "a phase", seconds, poll=0.001)
        except WaitTimeout:
            return False
        return True

    def count_kill(self, among=("checkpoint", "log truncation", "graph build", "vacuum")):
        """Counts the phases that a kill interrupted. Call this after the server has died."""
        hit = self.open() & set(among)
        self.hits.update(hit or {"nothing of these"})
        self._open.clear()

    def _read(self):
        if not self._server.log_path.exists():
            return
        with open(self._server.log_path, "rb") as log:
            log.seek(self._read_to)
            data = log.read()
        complete_lines = data[:data.rfind(b"\n") + 1]
        self._read_to += len(complete_lines)
        for directory, step, start in STEP.findall(complete_lines.decode(errors="replace")):
            if start:
                self._open.clear()
            if step not in PHASES:
                continue
            job, phase = PHASES[step]
            if phase is None:
                self.ended[self._open.pop((directory, job), job)] += 1
            else:
                if (directory, job) in self._open and self._open[(directory, job)] != phase:
                    self.ended[self._open[(directory, job)]] += 1
                self._open[(directory, job)] = phase

    def __str__(self):
        hits = ", ".join(f"{phase} {n}" for phase, n in sorted(self.hits.items()))
        ended = ", ".join(f"{phase} {n}" for phase, n in sorted(self.ended.items()))
        return f"kills during {hits}; completed: {ended}"
