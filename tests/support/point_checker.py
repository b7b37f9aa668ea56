# SPDX-License-Identifier: Apache-2.0
"""Checks the history of one point: no read returns a value that was never written, and the strong reads are linearizable.

A point is modelled as a register. Its state is None or (number in the vector, number in the payload). `write` sets both numbers, `change`
sets only the payload, and `remove` deletes the point. Numbers are unique, so every read identifies the writes that it saw. A weak read may
be stale, but must return a value that was written.

The search is that of support/linearizability.py, adapted to long histories with little concurrency: the set of linearized operations is
stored as a prefix plus a bit mask over a small window.
"""

import math
from dataclasses import dataclass, field, replace

from support.linearizability import UNKNOWN, Operation

MISSING = "missing"  # the outcome of a change that found no point
UNSEEN = "unseen"  # represents all numbers that were never read
STATES_MAX = 300_000


@dataclass
class PointOperation(Operation):
    """`argument` is the number written, and the `outcome` of a read is the state. A `weak` read may be stale."""

    weak: bool = field(default=False, compare=False)

    def __str__(self):
        return super().__str__() + (" (weak)" if self.weak else "")


class Undecided(Exception):
    """The search exceeded its limit on visited states."""


def find_violations(history, states_max=STATES_MAX):
    """Returns the violations in the history of one point as lines of text, or an empty list if the history is valid."""
    violations = _phantom_and_torn_reads(history)
    if violations:
        return violations
    strong = [one for one in history if not (one.kind == "read" and one.weak)]
    if _is_linearizable(strong, states_max):
        return []
    reads = [one for one in strong if one.kind == "read"]
    last = max(reads, key=lambda one: one.began, default=None)
    if last and _is_linearizable([one for one in strong if one.kind != "read" or one.ended < last.began], states_max):
        return [f"lost or undone: no order explains the last read {last}"]
    return ["no order explains what was seen"]


def excerpt(history, lines=40, states_max=STATES_MAX):
    """Formats the operations around the first moment at which the history is no longer linearizable."""
    ends = sorted(one.ended for one in history if not one.open)
    low, high = 0, len(ends) - 1
    while low < high:
        middle = (low + high) // 2
        try:
            wrong = bool(find_violations(_until(history, ends[middle]), states_max))
        except Undecided:
            wrong = False
        low, high = (low, middle) if wrong else (middle + 1, high)
    seen = [one for one in sorted(history, key=lambda one: one.began) if one.began <= ends[low]]
    waiting = [one for one in seen[:-lines] if one.open or one.ended > ends[low]]
    return "\n".join(map(str, [*waiting, *seen[-lines:]]))


def _until(history, end):
    """Returns the history as known at time `end`: pending writes have unknown outcomes, and pending reads are omitted."""
    known = []
    for one in history:
        if one.ended <= end or (one.open and one.began <= end):
            known.append(one)
        elif one.began <= end and one.kind != "read":
            known.append(replace(one, outcome=UNKNOWN, ended=math.inf))
    return known


def _phantom_and_torn_reads(history):
    """Finds phantom reads (numbers whose write had not begun) and torn reads (a vector and a payload that do not belong together)."""
    began = {one.argument: one for one in history if one.kind in ("write", "change")}
    violations = []
    for read in history:
        if read.kind != "read" or read.outcome is None:
            continue
        vector, payload = read.outcome
        sources = [began.get(vector), began.get(payload)]
        if None in sources or any(one.began > read.ended for one in sources):
            violations.append(f"phantom: {read}: that value had not been written")
        elif sources[0].kind != "write" or (payload != vector and sources[1].kind != "change"):
            violations.append(f"torn: {read}: vector and payload come from different writes")
    return violations


def _apply(state, operation):
    """Returns the next state, or False if the outcome is impossible in this state."""
    if operation.kind == "write":
        return operation.argument, operation.argument
    if operation.kind == "remove":
        return None
    if operation.kind == "change":
        if operation.outcome == MISSING:
            return None if state is None else False
        if state is None:
            return None if operation.open else False
        return state[0], operation.argument
    return state if state == operation.outcome else False


class _Search:
    def __init__(self, history, states_max):
        seen = {number for one in history if one.kind == "read" and one.outcome for number in one.outcome}
        closed = [one for one in history if not one.open]
        self.closed = sorted(closed, key=lambda one: one.began)
        opened = [one for one in history if one.open and one.kind in ("write", "change") and one.argument in seen]
        self.opened = sorted(opened, key=lambda one: one.began)
        # Unobserved operations with an unknown outcome are interchangeable, so they are linearized in order of their start. These are
        # removals, and writes whose number was never read. Such a write can only explain why a change found a point. Unobserved changes
        # explain nothing and are ignored.
        self.removals = sorted(one.began for one in history if one.open and one.kind == "remove")
        self.unseen = sorted(one.began for one in history if one.open and one.kind == "write" and one.argument not in seen)
        self.states_max = states_max

    def run(self):
        stack = [self._greedy(0, 0, 0, 0, 0, None)]
        visited = set(stack)
        while stack:
            at = stack.pop()
            base, mask, opened, removed, made, state = at
            if base == len(self.closed):
                return True
            steps = []
            window, first_end = self._window(base, mask)
            for i in window:
                next_state = _apply(state, self.closed[i])
                if next_state is not False:
                    steps.append((*self._taken(base, mask, i), opened, removed, made, next_state))
            for i, one in enumerate(self.opened):
                if one.began > first_end:
                    break
                if not opened >> i & 1:
                    steps.append((base, mask, opened | 1 << i, removed, made, _apply(state, one)))
            if state is not None and removed < len(self.removals) and self.removals[removed] <= first_end:
                steps.append((base, mask, opened, removed + 1, made, None))
            if state is None and made < len(self.unseen) and self.unseen[made] <= first_end:
                steps.append((base, mask, opened, removed, made + 1, (UNSEEN, UNSEEN)))
            for step in reversed(steps):
                step = self._greedy(*step)
                if step not in visited:
                    if len(visited) >= self.states_max:
                        raise Undecided(f"{len(self.closed)} operations, {len(self.opened)} open writes, "
                                        f"{len(self.removals)} open removals")
                    visited.add(step)
                    stack.append(step)
        return False

    def _window(self, base, mask):
        """Returns the completed operations that may be linearized next, and the earliest end among the remaining ones."""
        first_end, found = math.inf, []
        for i in range(base, len(self.closed)):
            one = self.closed[i]
            if one.began > first_end:
                break
            if not mask >> (i - base) & 1:
                found.append(i)
                first_end = min(first_end, one.ended)
        return [i for i in found if self.closed[i].began <= first_end], first_end

    @staticmethod
    def _taken(base, mask, i):
        mask |= 1 << (i - base)
        while mask & 1:
            base, mask = base + 1, mask >> 1
        return base, mask

    def _greedy(self, base, mask, opened, removed, made, state):
        """Immediately linearizes every read that matches the state, which never rules out a solution."""
        while True:
            window, _ = self._window(base, mask)
            matching = [i for i in window if self.closed[i].kind == "read" and self.closed[i].outcome == state]
            if not matching:
                return base, mask, opened, removed, made, state
            base, mask = self._taken(base, mask, matching[0])


def _is_linearizable(history, states_max):
    return _Search(history, states_max).run()
