# SPDX-License-Identifier: Apache-2.0
"""The replica comparison distinguishes identical, lagging and diverged replicas."""

import copy

import pytest

from support.replica_digests import ReplicasDiverged, compare_replicas
from support.rest_client import NoResponse


class FakePeer:
    """A fake peer that responds with a given view of the cluster."""

    def __init__(self, peer, view):
        self.id, self.view, self.client = peer, view, self

    def get(self, _path, **_query):
        if self.view is None:
            raise NoResponse("silent")
        self.result, self.status = self.view, 200
        return self


def converged_peers():
    """Returns two peers. Both have shard 0, and only the first has shard 1."""
    digest = {"sequence": 7, "points": 3, "sum": "ab"}
    return [FakePeer(1, {"local_shards": [{"shard_id": 0, "state": "Active", "digest": dict(digest)},
                                      {"shard_id": 1, "state": "Active", "digest": dict(digest, sequence=2)}],
                     "remote_shards": [{"shard_id": 0, "peer_id": 2, "state": "Active"}]}),
            FakePeer(2, {"local_shards": [{"shard_id": 0, "state": "Active", "digest": dict(digest)}],
                     "remote_shards": [{"shard_id": 0, "peer_id": 1, "state": "Active"},
                                       {"shard_id": 1, "peer_id": 1, "state": "Active"}]})]


def test_identical_replicas_have_converged():
    assert compare_replicas(converged_peers(), "c") == ""


@pytest.mark.parametrize("field, value", [("sum", "ac"), ("points", 4)])
def test_different_digests_at_the_same_sequence_number_raise(field, value):
    peers = converged_peers()
    peers[1].view["local_shards"][0]["digest"][field] = value
    with pytest.raises(ReplicasDiverged):
        compare_replicas(peers, "c")


def test_replicas_that_may_still_converge_are_reported_as_pending():
    def after(change):
        peers = copy.deepcopy(converged_peers())
        for peer in peers:
            peer.client = peer
        change(peers)
        return compare_replicas(peers, "c")
    behind = after(lambda peers: peers[1].view["local_shards"][0]["digest"].update(sequence=6, sum="aa"))
    assert behind.startswith("shard 0")
    assert "Partial" in after(lambda peers: peers[0].view["remote_shards"][0].update(state="Partial"))
    assert "no digest" in after(lambda peers: peers[1].view["local_shards"][0].pop("digest"))
    assert "listed" in after(lambda peers: peers[1].view["local_shards"].clear())
    assert "do not respond" in after(lambda peers: setattr(peers[1], "view", None))
