# SPDX-License-Identifier: Apache-2.0
"""Requests for a shard whose only replica is on a suspended peer fail quickly."""

import time

import pytest

from support.waiting import SLOWDOWN, wait_until

# The documented limit is two seconds. The remainder is slack for a busy machine.
FAILURE_SECONDS_MAX = 8.0 * SLOWDOWN


@pytest.fixture
def remote_shard(new_cluster):
    """Yields a follower that holds a collection's only shard, another peer for requests, and the collection's name."""
    cluster = new_cluster(3)
    leader = cluster.wait_leader()
    for number in range(6):
        name = f"c{number}"
        body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1}
        assert leader.client.put(f"/collections/{name}", body).result is True
        holder = next(one for one in cluster if one.client.get(f"/collections/{name}/cluster").result["local_shards"])
        if holder is not leader:
            break
    coordinator = next(one for one in cluster if one is not holder)
    assert coordinator.client.collection(name).upsert([{"id": 1, "vector": [1, 1]}]).status == 200
    yield holder, coordinator, name
    holder.resume()


def timed(call):
    began = time.monotonic()
    response = call()
    return response, time.monotonic() - began


def test_requests_to_an_unresponsive_peer_fail_quickly(remote_shard, print_result):
    holder, coordinator, name = remote_shard
    points = coordinator.client.collection(name)
    holder.pause()
    rejected, took = timed(lambda: points.upsert([{"id": 2, "vector": [1, 1]}]))
    rejected.expect_error(503, f"is on peer {holder.id}, which is not responding; the write may have been carried out")
    print_result(f"the first write took {took:.2f} s")
    assert took < FAILURE_SECONDS_MAX
    for status, call in ((503, lambda: points.upsert([{"id": 3, "vector": [1, 1]}])), (500, points.scroll), (500, points.count)):
        rejected, took = min((timed(call) for _ in range(3)), key=lambda one: one[1])
        rejected.expect_error(status, f"peer {holder.id}")
        assert took < 1.0 * SLOWDOWN, str(rejected)
        # The request was rejected without being sent.
        assert "may have been" not in rejected.error
    # Requests that do not need the peer still succeed.
    assert coordinator.client.get("/collections").status == 200 and coordinator.set_key("a", 1).result is True
    holder.resume()
    wait_until(lambda: points.upsert([{"id": 4, "vector": [1, 1]}]).status == 200, "writes succeed again", 20)
    ids = {one["id"] for one in points.scroll_all()}
    assert {1, 4} <= ids and 3 not in ids


def test_reads_from_an_unresponsive_peer_fail_quickly(remote_shard, print_result):
    holder, coordinator, name = remote_shard
    holder.pause()
    rejected, took = timed(coordinator.client.collection(name).scroll)
    assert "1 of 1 read operations failed" in rejected.expect_error(500, f"peer {holder.id}")
    print_result(f"the first read took {took:.2f} s")
    assert took < FAILURE_SECONDS_MAX
