# SPDX-License-Identifier: Apache-2.0
"""Peers of a cluster that uses API keys."""

import pytest

from support.peer_process import PeerProcess
from support.server_process import StartFailed

KEY = "QDRANT__SERVICE__API_KEY"


def test_only_peers_with_the_api_key_can_join(new_cluster, new_peer):
    cluster = new_cluster(2, settings={KEY: "the key"})
    body = {"vectors": {"size": 2, "distance": "Dot"}, "replication_factor": 2}
    assert cluster[0].client.put("/collections/c", body).result is True
    points = {"points": [{"id": 1, "vector": [1, 1]}]}
    assert cluster[1].client.put("/collections/c/points", points, wait=True).status == 200
    for settings in ({KEY: "another"}, {}, {"QDRANT__SERVICE__READ_ONLY_API_KEY": "the key"}):
        untrusted = new_peer(PeerProcess, bootstrap=[cluster[0].uri], settings=settings)
        with pytest.raises(StartFailed) as rejected:
            untrusted.start(20)
        assert rejected.value.exit_code == 101 and "peers of this cluster need its `service.api_key`" in str(rejected.value)
