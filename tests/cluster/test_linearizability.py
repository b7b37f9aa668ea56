# SPDX-License-Identifier: Apache-2.0
"""Under faults, metadata changes through all peers and reads with `linearizable=true` form a linearizable history.

QDRANTD_HISTORY_SECONDS sets how long faults are injected (default 12).
"""

import itertools
import os
import threading

import pytest

from support.linearizability import Operation, existence, explain, forget_unseen_writes, register, format_history
from support.metadata_history import HistoryClient, merged
from support.waiting import Deadline, let_run

SECONDS = float(os.environ.get("QDRANTD_HISTORY_SECONDS", "12"))
KEYS = [f"key{n}" for n in range(4)]
NAMES = ["first", "second"]


def op(began, ended, kind, argument=None, outcome="done"):
    return Operation(began, kind, argument, outcome, ended)


@pytest.mark.parametrize("history, model, good", [
    ([op(0, 1, "write", 1), op(2, 3, "read", outcome=1)], register, True),
    ([op(0, 1, "write", 1), op(2, 3, "read", outcome=None)], register, False),
    ([op(0, 1, "write", 1), op(0.5, 3, "write", 2), op(4, 5, "read", outcome=1)], register, True),
    ([op(0, 1, "write", 1), op(2, 3, "write", 2), op(4, 5, "read", outcome=1)], register, False),
    # A read saw the new value, so a later one may not see the old one.
    ([op(0, 1, "write", 1), op(2, 9, "write", 2), op(3, 4, "read", outcome=2), op(5, 6, "read", outcome=1)], register, False),
    # A write without a response may take effect late or never, but not twice.
    ([op(0, 1, "write", 1), Operation(2, "write", 2), op(3, 4, "read", outcome=1), op(5, 6, "read", outcome=2)], register, True),
    ([Operation(0, "write", 2), op(1, 2, "read", outcome=2), op(3, 4, "write", 3), op(5, 6, "read", outcome=2)], register, False),
    ([op(0, 1, "create", outcome=200), op(2, 3, "create", outcome=409), op(4, 5, "drop", outcome=True)], existence, True),
    ([op(0, 9, "create", outcome=200), op(0, 9, "create", outcome=200)], existence, False),
    ([op(0, 1, "create", outcome=200), op(2, 3, "exists", outcome=False)], existence, False),
    ([op(0, 1, "create", outcome=200), Operation(1, "drop"), op(2, 3, "create", outcome=200)], existence, True),
])
def test_checker_distinguishes_valid_from_invalid_histories(history, model, good):
    assert (explain(history, model) is not None) == good


class Faults:
    """Injects one fault at a time on a seeded schedule, and heals each."""

    def __init__(self, net, cluster, rng):
        self._net, self._cluster, self._rng = net, cluster, rng
        self.counts = {}

    def step(self):
        fault = self._rng.choice([self._kill, self._pause, self._isolate, self._halves, self._one_way])
        name = fault.__name__.lstrip("_")
        self.counts[name] = self.counts.get(name, 0) + 1
        fault(self._rng.choice(self._cluster.peers))
        let_run(self._rng.uniform(0.2, 0.8))

    def _kill(self, peer):
        peer.kill()
        let_run(self._rng.uniform(0.1, 1.0))
        peer.launch().wait_live()

    def _pause(self, peer):
        peer.pause()
        let_run(self._rng.uniform(0.2, 2.0))
        peer.resume()

    def _isolate(self, peer):
        others = [other.place for other in self._cluster if other is not peer]
        self._net.split([peer.place], others)
        let_run(self._rng.uniform(0.5, 2.5))
        self._net.heal()

    def _halves(self, peer):
        others = [other.place for other in self._cluster if other is not peer]
        self._rng.shuffle(others)
        self._net.split([peer.place, *others[:len(others) // 2]], others[len(others) // 2:])
        let_run(self._rng.uniform(0.5, 2.5))
        self._net.heal()

    def _one_way(self, peer):
        for other in self._cluster:
            if other is not peer and self._rng.random() < 0.7:
                self._net.drop(*self._rng.sample([peer.place, other.place], 2))
        let_run(self._rng.uniform(0.5, 2.5))
        self._net.heal()


def test_metadata_is_linearizable_under_faults(new_networked_cluster, seed, print_result):
    net, cluster = new_networked_cluster(3)
    print_result(f"seed {seed.value}; replay: {seed.replay()}")
    stop = threading.Event()
    values = itertools.count(1)
    clients = [HistoryClient(n, cluster[n % 3], KEYS, NAMES if n < 3 else [], seed.rng(f"client {n}"), values, stop) for n in range(6)]
    for client in clients:
        client.start()
    faults = Faults(net, cluster, seed.rng("faults"))
    try:
        deadline = Deadline(SECONDS)
        while not deadline.passed():
            faults.step()
        cluster.wait_formed()
    finally:
        stop.set()
        net.heal()
        for client in clients:
            client.join(30)
    assert not [client.failure for client in clients if client.failure], [client.failure for client in clients]
    cluster.wait_equal()
    total = unknown = 0
    for name in [*KEYS, *NAMES]:
        history = forget_unseen_writes(merged(clients, name))
        # Add the final state to the history.
        peer, now = cluster[0], 1e9
        if name in KEYS:
            history.append(op(now, now + 1, "read", outcome=peer.key(name, linearizable=True)))
        else:
            history.append(op(now, now + 1, "exists", outcome=name in peer.collections(linearizable=True)))
        assert explain(history, register if name in KEYS else existence, None if name in KEYS else False) is not None, \
            f"no order explains the history of {name}\n{format_history(history)}\n{seed.replay()}"
        total += len(history)
        unknown += sum(one.open for one in history)
    print_result(f"{total} operations ({unknown} of unknown outcome) on {len(KEYS)} keys and {len(NAMES)} collections, faults {faults.counts}: "
                 "the history is linearizable")
    assert total > 5 * SECONDS, f"only {total} operations: the test is inconclusive"
