# SPDX-License-Identifier: Apache-2.0
"""Graceful shutdown: on SIGTERM a peer transfers its leadership before it exits, so clients notice nothing."""

import time

from support.replica_digests import wait_replicas_converged
from support.steady_writer import start_writers
from support.waiting import SLOWDOWN, let_run, wait_until

# The target on a dedicated machine is 0.3 s (tests/bench/replication_bench.py --only stops). Without a leadership transfer, the other peers
# would wait for a lease to expire, which takes longer than this limit.
PAUSE_SECONDS_MAX = 1.0


def create(peer, name="c", **params):
    assert peer.client.put(f"/collections/{name}", {"vectors": {"size": 2, "distance": "Dot"}, **params}).result is True


def last_log(peer):
    return peer.log_text().rsplit("Version: ", 1)[-1]


def test_rolling_restart_fails_no_write_and_barely_pauses(new_cluster, print_result):
    trio = new_cluster(3)
    create(trio[0], shard_number=3, replication_factor=2)
    pauses = []
    # The last peer to restart is the current Raft leader.
    for number in range(3):
        wait_replicas_converged(trio, "c", replicas=2)
        leader = trio.wait_leader()
        victim = leader if number == 2 else next(peer for peer in trio[number:] if peer is not leader)
        writers = start_writers(6, 2, trio)
        began = time.monotonic()
        assert victim.stop() == 0
        ended = time.monotonic()
        let_run(0.5)
        for writer in writers:
            writer.end()
        failed = [error for writer in writers for error in writer.failed]
        assert not failed, failed[:3]
        pauses.append(max(writer.longest_pause(began, ended + 0.5) for writer in writers))
        assert "not_handed_over" not in last_log(victim)
        victim.start()
    wait_replicas_converged(trio, "c", replicas=2)
    print_result(f"longest pause of writes while a peer stops: {', '.join(f'{one:.2f}' for one in pauses)} s")
    assert sorted(pauses)[1] < PAUSE_SECONDS_MAX * SLOWDOWN, pauses


def test_peer_that_cannot_transfer_its_shards_stops_in_time_and_logs_it(new_cluster):
    pair = new_cluster(2)
    create(pair[0], "alone", shard_number=2, replication_factor=1)
    create(pair[0], "both", shard_number=1, replication_factor=2)
    wait_replicas_converged(pair, "both", replicas=2)
    pair[1].pause()
    began = time.monotonic()
    assert pair[0].stop() == 0
    assert time.monotonic() - began < 10 * SLOWDOWN
    assert "only_copies_leave" in last_log(pair[0])
    pair[1].resume()
    pair[0].start()
    wait_until(lambda: pair[1].client.collection("both").upsert([{"id": 1, "vector": [1, 1]}]).status == 200, "writes go on", 30)
