# SPDX-License-Identifier: Apache-2.0
"""Tests the history checker on fixed examples and against a brute-force search."""

import itertools
import math

import pytest

from support.linearizability import UNKNOWN
from support.point_checker import MISSING, PointOperation, Undecided, _apply, excerpt, find_violations


def done(began, ended, kind, argument=None, outcome="done"):
    return PointOperation(began, kind, argument, outcome, ended)


def open_(began, kind, argument=None):
    return PointOperation(began, kind, argument)


def read(began, ended, outcome, weak=False):
    return PointOperation(began, "read", None, outcome, ended, weak=weak)


VALID = {
    "an unacknowledged write that only a change saw": [open_(0, "write", 1), done(2, 3, "change", 2), done(4, 5, "write", 3), read(6, 7, (3, 3))],
    "a read of a missing point": [read(0, 1, None)],
    "write and read": [done(0, 1, "write", 1), read(2, 3, (1, 1))],
    "concurrent writes in either order": [done(0, 9, "write", 1), done(0, 9, "write", 2), read(10, 11, (1, 1))],
    "an unacknowledged write that happened late": [done(0, 1, "write", 1), open_(2, "write", 2), read(3, 4, (1, 1)), read(5, 6, (2, 2))],
    "an unacknowledged write that never happened": [done(0, 1, "write", 1), open_(2, "write", 2), read(3, 4, (1, 1))],
    "an unacknowledged removal": [done(0, 1, "write", 1), open_(2, "remove"), read(3, 4, (1, 1)), read(5, 6, None)],
    "a change of the payload": [done(0, 1, "write", 1), done(2, 3, "change", 2), read(4, 5, (1, 2))],
    "a change that found nothing": [done(0, 1, "change", 1, MISSING), done(2, 3, "write", 2), read(4, 5, (2, 2))],
    "a weak read of an old value": [done(0, 1, "write", 1), done(2, 3, "write", 2), read(4, 5, (1, 1), weak=True), read(6, 7, (2, 2))],
    "a removal and a new write": [done(0, 1, "write", 1), done(2, 3, "remove"), read(4, 5, None), done(6, 7, "write", 2), read(8, 9, (2, 2))],
}
INVALID = {
    "an acknowledged write is lost": ([done(0, 1, "write", 1), read(2, 3, None)], "lost"),
    "an acknowledged write is undone": ([done(0, 1, "write", 1), done(2, 3, "write", 2), read(4, 5, (1, 1))], "lost"),
    "an acknowledged removal is undone": ([done(0, 1, "write", 1), done(2, 3, "remove"), read(4, 5, (1, 1))], "lost"),
    "a value that was never written": ([done(0, 1, "write", 1), read(2, 3, (7, 7))], "phantom"),
    "a weak read of a value that was never written": ([done(0, 1, "write", 1), read(2, 3, (7, 7), weak=True)], "phantom"),
    "a value read before it was written": ([read(0, 1, (1, 1)), done(2, 3, "write", 1)], "phantom"),
    "vector and payload of two writes": ([done(0, 1, "write", 1), done(2, 3, "write", 2), read(4, 5, (1, 2))], "torn"),
    "a payload change of a missing point": ([done(0, 1, "change", 1), read(2, 3, None)], "no order"),
    "a change that missed an existing point": ([done(0, 1, "write", 1), done(2, 3, "change", 2, MISSING), read(4, 5, (1, 1))], "no order"),
    "reads that go back in time": ([done(0, 1, "write", 1), done(2, 9, "write", 2), read(3, 4, (2, 2)), read(5, 6, (1, 1)), read(10, 11, (2, 2))],
                           "no order"),
    "an unacknowledged write that happened twice": ([open_(0, "write", 2), read(1, 2, (2, 2)), done(3, 4, "write", 3), read(5, 6, (2, 2)),
                                                 read(7, 8, (3, 3))], "no order"),
    "a removed point that came back": ([done(0, 1, "write", 1), open_(2, "remove"), read(3, 4, None), read(5, 6, (1, 1))], "lost"),
}


@pytest.mark.parametrize("name", VALID)
def test_valid_histories_pass(name):
    assert find_violations(VALID[name]) == []


@pytest.mark.parametrize("name", INVALID)
def test_invalid_histories_are_reported(name):
    history, expected = INVALID[name]
    violations = find_violations(history)
    assert violations and expected in violations[0], violations


def brute_force(history):
    """Checks linearizability by definition: some order of all completed and some pending operations fits real time and outcomes."""
    closed = [one for one in history if not one.open]
    opened = [one for one in history if one.open]
    for count in range(len(opened) + 1):
        for chosen in itertools.combinations(opened, count):
            for order in itertools.permutations([*closed, *chosen]):
                if any(later.ended < earlier.began for i, earlier in enumerate(order) for later in order[i + 1:]):
                    continue
                state = None
                for one in order:
                    state = _apply(state, one)
                    if state is False:
                        break
                if state is not False:
                    return True
    return False


def random_history(rng):
    """Generates a small history from a sequential execution, sometimes with wrong read results."""
    number, state, history = itertools.count(1), None, []
    overlap = rng.choice([0.4, 1.5])
    for at in range(rng.randint(3, 6)):
        began, ended = at - rng.random() * overlap, at + rng.random() * overlap
        kind = rng.choice(["write", "write", "change", "remove", "read", "read", "read"])
        one = PointOperation(began, kind, next(number) if kind in ("write", "change") else None, "done", ended)
        if kind == "read":
            one.outcome = state
        elif kind == "change" and state is None:
            one.outcome = MISSING
        happens = True
        if kind != "read" and rng.random() < 0.3:
            one.outcome, one.ended, happens = UNKNOWN, math.inf, rng.random() < 0.5
        if happens:
            state = _apply(state, one)
        history.append(one)
    reads = [one for one in history if one.kind == "read"]
    if len(reads) > 1 and rng.random() < 0.7:
        one, other = rng.sample(reads, 2)
        one.outcome, other.outcome = other.outcome, one.outcome
    return history


def test_checker_agrees_with_brute_force(seed):
    rng, valid, invalid = seed.rng("histories"), 0, 0
    for _ in range(6000):
        history = random_history(rng)
        violations = find_violations(history)
        if violations and violations[0].startswith(("phantom", "torn")):
            assert not brute_force(history), seed.replay()
            continue
        expected = brute_force(history)
        assert (violations == []) == expected, f"{violations}\n{seed.replay()}\n" + "\n".join(map(str, history))
        valid, invalid = valid + expected, invalid + (not expected)
    assert valid > 500 and invalid > 60, f"too few cases: {valid} valid and {invalid} invalid histories"


def test_long_histories_are_checked_quickly(seed):
    """Uses 2,000 operations of eight clients with 5 % unknown outcomes, the most that one point sees in a one-minute run."""
    rng, state, history = seed.rng("long"), None, []
    for at in range(2000):
        kind = rng.choice(["write", "change", "remove", "read", "read", "read"])
        began, ended = at - rng.random() * 4, at + rng.random() * 4
        one = PointOperation(began, kind, at if kind in ("write", "change") else None, "done", ended)
        if kind == "read":
            one.outcome = state
        elif kind == "change" and state is None:
            one.outcome = MISSING
        happens = True
        if kind != "read" and rng.random() < 0.05:
            one.outcome, one.ended, happens = UNKNOWN, math.inf, rng.random() < 0.5
        if happens:
            state = _apply(state, one)
        history.append(one)
    assert find_violations(history) == [], seed.replay()
    falsified = [one for one in history if one.kind == "read" and one.outcome is not None][100]
    later = [one.argument for one in history if one.kind == "write" and one.began > falsified.ended + 1][0]
    falsified.outcome = (later, later)
    assert find_violations(history)[0].startswith("phantom")


def test_excerpt_ends_at_the_violation():
    before = [done(n, n + 0.5, "write", n) for n in range(1, 50)]
    after = [done(n, n + 0.5, "write", n) for n in range(60, 90)]
    history = [*before, read(52, 53, (7, 7)), *after]
    shown = excerpt(history, lines=5).splitlines()
    assert len(shown) == 5 and "read" in shown[-1] and "write(49)" in shown[-2]


def test_checker_gives_up_at_the_state_limit():
    writes = [done(0, 100, "write", n) for n in range(1, 15)]
    with pytest.raises(Undecided):
        find_violations([*writes, read(200, 201, (99, 99)), open_(0, "write", 99), read(300, 301, (1, 1)), read(400, 401, (2, 2))], states_max=1000)
