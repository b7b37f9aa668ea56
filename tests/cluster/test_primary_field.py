# SPDX-License-Identifier: Apache-2.0
"""`GET /collections/NAME/cluster?primaries=true` shows which replica of each shard is the primary."""

from support.waiting import wait_until

PATH = "/collections/c/cluster"


def primaries(peer):
    """Returns the sorted pairs of a shard and the peer with its primary."""
    view = peer.client.get(PATH, primaries="true").result
    return sorted((one["shard_id"], one.get("peer_id", peer.id)) for one in view["local_shards"] + view["remote_shards"] if one["primary"])


def test_each_shard_has_one_primary_that_follows_a_failover(new_cluster):
    cluster = new_cluster(3)
    assert cluster[0].client.put("/collections/c", {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 3, "replication_factor": 3}).result
    before = primaries(cluster[0])
    assert [shard for shard, _ in before] == [0, 1, 2]
    view = cluster[0].client.get(PATH).result
    assert not any("primary" in one for one in view["local_shards"] + view["remote_shards"])

    lost = next(peer for peer in cluster if peer.id == before[0][1])
    survivor = next(peer for peer in cluster if peer is not lost)
    lost.kill()
    wait_until(lambda: [shard for shard, holder in primaries(survivor) if holder != lost.id] == [0, 1, 2], "every shard has a running primary", 30)
