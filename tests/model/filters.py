# SPDX-License-Identifier: Apache-2.0
"""Random filters on payload fields: their JSON, and their meaning for the reference model."""

import random

from model.history import ABSENT, Condition
from model.points import LARGE_TENANT, SMALL_TENANT, STAMPED_KEYS, TENANT, TENANT_NAMES, Json

# The initial points, which stay the majority, have stamps below this bound.
INITIAL_STAMPS_END = 8


def draw(rng: random.Random, stamps_end: int) -> list[Condition]:
    """Returns one or two conditions. All stamps written so far are below `stamps_end`."""
    if rng.random() < 0.4:
        return [tenant(rng.choice([LARGE_TENANT, LARGE_TENANT, SMALL_TENANT]), rng.random() < 0.15), *draw_ranges(rng, stamps_end, rng.randint(0, 1))]
    return draw_ranges(rng, stamps_end, rng.choice([1, 1, 2]))


def draw_ranges(rng: random.Random, stamps_end: int, count: int) -> list[Condition]:
    ranges: list[Condition] = []
    for key in rng.sample(STAMPED_KEYS, count):
        low, high = sorted(rng.randint(1, rng.choice([INITIAL_STAMPS_END, stamps_end])) for _ in range(2))
        bounds: list[tuple[int | None, int | None]] = [(low, high), (low, None), (None, high)]
        ranges.append((key, *rng.choice(bounds), rng.random() < 0.5))
    return ranges


def tenant(value: int, negated: bool = False) -> Condition:
    return TENANT, value, value, negated


def holds(condition: Condition, value: int) -> bool:
    """A point that lacks the field is in no range, so it satisfies every negated condition."""
    _, low, high, negated = condition
    return (value != ABSENT and (low is None or low <= value) and (high is None or value <= high)) != negated


def encode(conditions: list[Condition]) -> Json | None:
    clauses: Json = {}
    for key, low, high, negated in conditions:
        bounds = {name: bound for name, bound in (("gte", low), ("lte", high)) if bound is not None}
        test: Json = {"match": {"value": TENANT_NAMES[bounds["gte"]]}} if key == TENANT else {"range": bounds}
        clauses.setdefault("must_not" if negated else "must", []).append({"key": key, **test})
    return clauses or None
