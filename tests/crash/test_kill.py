# SPDX-License-Identifier: Apache-2.0
"""Kills the server with SIGKILL during writes and during recovery, in every durability mode, and compares its data with the record.

Half of the kills come at random moments, and half target checkpoints, log truncation and vacuum. QDRANTD_KILLS sets the number of kills.
"""

import os
import time

from support import phases
from support.phases import Phases
from support.rest_client import NoResponse
from support.server_process import StartFailed
from support.waiting import let_run
from support.writers import Writers, two_targets, verify

KILLS = int(os.environ.get("QDRANTD_KILLS", "60"))
DURABILITIES = ["disk", "interval", "os"]


class CollectionChurn:
    """Creates and drops collections between kills, and records which must exist."""

    def __init__(self, rng):
        self._rng = rng
        self._may_exist = {}
        self._number = 0

    def step(self, client):
        """Makes one change. If no response arrives, the collection may or may not exist."""
        self._number += 1
        try:
            if self._may_exist and self._rng.random() < 0.4:
                name = self._rng.choice(sorted(self._may_exist))
                self._may_exist[name] = {True, False}
                assert client.collection(name).drop().result in (True, False)
                self._may_exist[name] = {False}
            else:
                name = f"churn-{self._number}"
                self._may_exist[name] = {True, False}
                assert client.collection(name).create({"vectors": {"size": 2, "distance": "Dot"}}).result is True
                self._may_exist[name] = {True}
        except NoResponse:
            pass

    def compare(self, client):
        listed = {one["name"] for one in client.get("/collections").result["collections"]}
        violations = [f"collection {name}: {'exists' if name in listed else 'missing'}, allowed {allowed}"
                  for name, allowed in self._may_exist.items() if (name in listed) not in allowed]
        for name in sorted(listed & set(self._may_exist)):
            response = client.collection(name).count()
            if response.status != 200:
                violations.append(f"collection {name} does not work: {response}")
        unexpected = [name for name in listed if name.startswith("churn-") and name not in self._may_exist]
        violations += [f"collection {name} was never created" for name in unexpected]
        self._may_exist = {name: {True} for name in listed if name in self._may_exist}
        return violations


class Killer:
    """Ends each round of writes with a kill: at a random moment, during idle maintenance, or during shutdown."""

    def __init__(self, server, writers, rng):
        self._server = server
        self._writers = writers
        self._rng = rng
        self.phases = Phases(server)

    def run_and_kill(self, churn):
        rng = self._rng
        how = rng.choice(["moment", "moment", "closing", "idle"])
        self._writers.start(self._server)
        let_run(rng.uniform(0.02, 0.7 if how == "moment" else 0.3))
        if rng.random() < 0.5:
            churn.step(self._server.client)
        if how == "closing":
            # The server checkpoints every shard before it exits.
            self._writers.stop()
            self._server.request_stop()
            self.phases.wait_for("checkpoint", seconds=5)
            let_run(rng.uniform(0.0, 0.04))
        elif how == "idle":
            # Let one collection go idle, so that it checkpoints and vacuums while the other is being written.
            self._writers.exclude(rng.choice(self._writers.targets))
            self.phases.wait_for(*rng.choice([["checkpoint"], ["log truncation"], ["vacuum"], ["vacuum"]]), seconds=1.4)
            let_run(rng.choice([0.0, rng.uniform(0.0, 0.02)]))
        self._server.kill()
        if how != "closing":
            self._writers.stop()
        # Other work that was running at shutdown was cancelled without a log line, so it is not counted.
        self.phases.count_kill(*([("checkpoint", "log truncation")] if how == "closing" else []))


def test_sigkill_causes_no_lost_or_torn_writes(new_server, seed, print_result):
    rng = seed.rng("schedule")
    targets = two_targets()
    writers = Writers(targets, seed)
    server = new_server(durability=rng.choice(DURABILITIES), settings=phases.SETTINGS).start()
    for target in targets:
        target.create(server.client)
    killer = Killer(server, writers, rng)
    churn = CollectionChurn(seed.rng("churn"))
    kills = during_recovery = 0
    slowest_start = 0.0
    violations = []
    began = time.monotonic()
    while kills < KILLS:
        killer.run_and_kill(churn)
        kills += 1
        server.durability = rng.choice(DURABILITIES)
        while rng.random() < 0.25 and kills < KILLS:
            server.launch()
            if rng.random() < 0.5:
                # Points replayed from the log are being indexed.
                killer.phases.wait_for("graph build", seconds=0.5)
            else:
                let_run(rng.uniform(0.0, 0.15))
            assert server.running(), f"the server exited during recovery\n{server.log_tail()}"
            server.kill()
            killer.phases.count_kill()
            kills += 1
            during_recovery += 1
        start = time.monotonic()
        server.start()
        slowest_start = max(slowest_start, time.monotonic() - start)
        violations = verify(server.client, targets, rng) + churn.compare(server.client)
        assert not violations, f"after {kills} kills: " + "\n".join(violations[:10]) + f"\n{seed.replay()}"
    assert server.stop() == 0
    server.start()
    violations = verify(server.client, targets, rng)
    assert not violations, "after a clean stop: " + "\n".join(violations[:10])
    acknowledged = sum(t.record.acknowledged_requests for t in targets)
    points = sum(t.record.acknowledged_points for t in targets)
    unacknowledged = sum(t.record.unacknowledged_requests for t in targets)
    assert acknowledged > 5 * kills, f"only {acknowledged} writes in {kills} rounds: the test is inconclusive"
    assert killer.phases.ended["checkpoint"] > 0, f"no checkpoint was made: {killer.phases}"
    print_result(f"{kills} kills ({during_recovery} during recovery): {acknowledged} writes of {points} points acknowledged, 0 lost, 0 torn, "
                 f"{unacknowledged} unacknowledged, slowest start {slowest_start:.2f} s, {time.monotonic() - began:.0f} s; {killer.phases}; "
                 f"replay: {seed.replay()}")


def test_second_server_on_the_same_storage_is_rejected(new_server):
    first = new_server().start()
    first.client.collection("c").create({"vectors": {"size": 2, "distance": "Dot"}}).result
    first.client.collection("c").upsert([{"id": 1, "vector": [1, 2]}]).result
    second = new_server(storage=first.storage)
    try:
        second.start()
    except StartFailed as rejected:
        assert rejected.exit_code not in (0, None), rejected
    else:
        # If storage is opened lazily, at least the shard that is in use must not be opened twice.
        response = second.client.collection("c").upsert([{"id": 2, "vector": [1, 2]}])
        assert response.status >= 400, "two servers write to one storage"
    first.assert_running()
    assert first.client.collection("c").ids() == [1]
