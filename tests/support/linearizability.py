# SPDX-License-Identifier: Apache-2.0
"""A linearizability checker: finds a sequential order of concurrent operations that explains their results and respects real time.

It uses the search of Wing and Gong (1993) with the memoization of Lowe (2017). Each step picks an operation that began before any remaining
one ended, and no pair of (linearized operations, state) is visited twice. Each object is checked separately, because linearizability is a
local property (Herlihy and Wing, 1990).
"""

import math
from dataclasses import dataclass, field
from typing import Any

UNKNOWN = "unknown"


@dataclass
class Operation:
    """`outcome` is the result that the caller saw, or UNKNOWN if the operation may have taken effect at any later time or never."""

    began: float
    kind: str
    argument: Any = None
    outcome: Any = UNKNOWN
    ended: float = math.inf
    by: str = field(default="", compare=False)

    @property
    def open(self):
        return self.outcome == UNKNOWN

    def __str__(self):
        return f"[{self.began:.6f}, {self.ended:.6f}] {self.by} {self.kind}({self.argument}) -> {self.outcome}"


def register(state, operation):
    """The model of a key with write(v), remove and read. Returns the next state, or raises Impossible."""
    if operation.kind == "write":
        return operation.argument
    if operation.kind == "remove":
        return None
    if operation.outcome != state:
        raise Impossible
    return state


def existence(state, operation):
    """The model of a collection's existence: create -> 200 or 409, drop -> true or false, exists -> bool."""
    if operation.kind == "create":
        if not operation.open and (operation.outcome == 409) != bool(state):
            raise Impossible
        return True
    if operation.kind == "drop":
        if not operation.open and operation.outcome != bool(state):
            raise Impossible
        return False
    if operation.outcome != bool(state):
        raise Impossible
    return state


class Impossible(Exception):
    """The operation cannot have had this outcome in this state."""


def explain(history, model, start=None):
    """Returns a linearization of the history as a list, or None if there is none."""
    operations = sorted(history, key=lambda one: one.began)
    done_mask = sum(1 << i for i, one in enumerate(operations) if not one.open)
    stack = [(0, start, ())]
    seen = {(0, start)}
    while stack:
        taken, state, order = stack.pop()
        if taken & done_mask == done_mask:
            return [operations[i] for i in order]
        first_end = min(one.ended for i, one in enumerate(operations) if not taken >> i & 1)
        for i, one in enumerate(operations):
            if taken >> i & 1:
                continue
            if one.began > first_end:
                break
            try:
                next_state = model(state, one)
            except Impossible:
                continue
            step = (taken | 1 << i, next_state)
            if step not in seen:
                seen.add(step)
                stack.append((*step, (*order, i)))
    return None


def forget_unseen_writes(history):
    """Drops writes with an unknown outcome whose value was never read, because they cannot affect the result. Values must be unique."""
    read = {one.outcome for one in history if one.kind == "read"}
    return [one for one in history if not (one.kind == "write" and one.open and one.argument not in read)]


def format_history(history):
    return "\n".join(str(one) for one in sorted(history, key=lambda one: one.began))
