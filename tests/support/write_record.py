# SPDX-License-Identifier: Apache-2.0
"""The client-side record of writes: the acknowledged state of each point, and the states that it may have reached since.

Each point is written by one thread, one request at a time. After a crash, a point must therefore be in its last acknowledged state or in a
state that an unacknowledged request would have produced.
"""

import copy
import threading

ABSENT = None


class DataLoss(AssertionError):
    """The server's data contradicts the record."""


class WriteRecord:
    """The states of the points of one collection. A state is {"vector": …, "payload": …} or ABSENT."""

    def __init__(self, name):
        self.name = name
        self._lock = threading.Lock()
        self._acknowledged = {}
        self._possible = {}
        self.acknowledged_points = 0
        self.acknowledged_requests = 0
        self.unacknowledged_requests = 0

    def state(self, point):
        with self._lock:
            return copy.deepcopy(self._acknowledged.get(point))

    def begin(self, states):
        """Records that a request which would put points into these states is about to be sent."""
        with self._lock:
            for point, state in states.items():
                self._possible.setdefault(point, []).append(copy.deepcopy(state))

    def acknowledge(self, states):
        with self._lock:
            self.acknowledged_requests += 1
            self.acknowledged_points += len(states)
            for point, state in states.items():
                self._acknowledged[point] = copy.deepcopy(state)
                self._possible.pop(point, None)

    def reject(self, states):
        """Does nothing, because a request that failed may still have written some of its points."""

    def unacknowledged(self):
        with self._lock:
            self.unacknowledged_requests += 1

    def expected_points(self):
        with self._lock:
            return {p for p, s in self._acknowledged.items() if s is not ABSENT and p not in self._possible}

    def compare(self, found):
        """Returns one line per contradiction between the record and `found` (id -> state), then adopts `found` as the new record."""
        violations = []
        with self._lock:
            for point in set(self._acknowledged) | set(self._possible) | set(found):
                before = self._acknowledged.get(point)
                allowed = [before] + self._possible.get(point, [])
                now = found.get(point)
                if now in allowed:
                    continue
                violations.append(self._describe(point, now, before, allowed))
            self._acknowledged = {point: copy.deepcopy(state) for point, state in found.items()}
            self._possible = {}
        return violations

    def _describe(self, point, now, before, allowed):
        where = f"{self.name}, point {point}"
        if now is ABSENT:
            return f"lost: {where}: was acknowledged as {before}"
        present = [state for state in allowed if state is not ABSENT]
        if not present:
            return f"phantom: {where}: {now}"
        if any(s["payload"] == now["payload"] for s in present) and any(s["vector"] == now["vector"] for s in present):
            return f"torn: {where}: {now}, neither of {allowed}"
        return f"wrong: {where}: {now}, allowed {allowed}"
