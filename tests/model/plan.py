# SPDX-License-Identifier: Apache-2.0
"""Derives the cluster's configuration and the schedule of faults and operations from a seed."""

import random
from dataclasses import dataclass

import model.archives  # noqa: F401 (The import registers the operations on backups and snapshots.)
from model.faults import FAULTS
from model.operations import OPERATIONS
from model.testbed import ClusterConfig

LEAD_SECONDS = 0.7


@dataclass(frozen=True)
class PlannedFault:
    name: str
    victim: int
    at: float
    seconds: float


@dataclass(frozen=True)
class PlannedOperation:
    name: str
    at: float


@dataclass(frozen=True)
class Step:
    """Times are seconds since the beginning of the step."""

    faults: list[PlannedFault]
    operations: list[PlannedOperation]

    def may_lose_quorum(self, peers: int) -> bool:
        return any(FAULTS[one.name].network for one in self.faults) or 2 * len(self.faults) >= peers


def draw_config(seed: int) -> ClusterConfig:
    rng = random.Random(f"{seed}/config")
    # An isolated peer writes without a quorum only if every peer has a replica, so those layouts are the most frequent.
    peers, factor = rng.choice([(2, 2), (3, 2), (3, 2), (3, 3), (3, 3), (3, 3), (3, 3), (4, 2), (4, 3)])
    return ClusterConfig(peers, factor, shards=rng.choice([1, 2, 2, 2]), autopilot=rng.random() < 0.5,
                         writes_without_quorum=rng.random() < 0.85, log_tail_mb=rng.choice([0, 64]))


def draw_step(seed: int, number: int, excluded: frozenset[str] = frozenset()) -> Step:
    """A step depends only on the seed and its number, so a run with more steps begins like one with fewer."""
    rng = random.Random(f"{seed}/step/{number}")
    faults = _draw_faults(rng, draw_config(seed).peers, excluded)
    names = sorted(OPERATIONS)
    operations = []
    for name in rng.choices(names, [OPERATIONS[one].weight for one in names], k=rng.randint(3, 7)):
        fault = rng.choice(faults)
        # Some operations begin just before a fault, so that it interrupts them. The others run during the fault or the recovery.
        at = fault.at - rng.uniform(0, 0.15) if rng.random() < 0.25 else fault.at + rng.uniform(0, fault.seconds + 0.5)
        if FAULTS[fault.name].exclusive:
            at = max(at, fault.at + 0.1)
        operations.append(PlannedOperation(name, round(at, 3)))
    return Step(faults, sorted((one for one in operations if one.name not in excluded), key=lambda one: one.at))


def _draw_faults(rng: random.Random, peers: int, excluded: frozenset[str]) -> list[PlannedFault]:
    faults: list[PlannedFault] = []
    names = [name for name in sorted(FAULTS) if name not in excluded and (peers > 2 or not FAULTS[name].exclusive)]
    for victim in rng.sample(range(peers), min(peers, rng.choices([1, 2, 3], [14, 5, 1])[0])):
        if not names:
            break
        name = rng.choices(names, [FAULTS[one].weight for one in names])[0]
        at = LEAD_SECONDS + (rng.uniform(0, faults[0].seconds) if faults else 0)
        faults.append(PlannedFault(name, victim, round(at, 3), round(rng.uniform(*FAULTS[name].seconds), 3)))
        if FAULTS[name].exclusive:
            break
        # Healing removes all firewall rules, so a step has one network fault at most.
        names = [one for one in names if not FAULTS[one].exclusive and not (FAULTS[one].network and FAULTS[name].network)]
    return faults
