# SPDX-License-Identifier: Apache-2.0
"""Rolling upgrades from the released versions under client traffic, and opening the storage of their peers."""

import itertools
import random
import threading
from pathlib import Path
from typing import Any

import pytest

from support.older_data import described, expected, unpack
from support.peer_process import PeerProcess
from support.released_servers import RELEASES, released_server
from support.rest_client import NoResponse
from support.waiting import wait_until

NEW_KINDS: list[dict[str, Any]] = [
    {"vectors": {"size": 2, "distance": "Dot"}, "sparse_vectors": {"words": {}}},
    {"vectors": {"size": 2, "distance": "Dot", "datatype": "uint8"}},
    {"vectors": {"size": 2, "distance": "Dot"}, "quantization_config": {"scalar": {"type": "int8"}}},
]


class Clients:
    """Threads that write unique points through any peer and read them back through any peer."""

    def __init__(self, peers: list[PeerProcess], count: int = 3) -> None:
        self.peers = peers
        self.acknowledged: set[int] = set()
        self.errors: list[str] = []
        self._stop = threading.Event()
        self._numbers = itertools.count(1)
        self._threads = [threading.Thread(target=self._run, args=(seed,)) for seed in range(count)]
        for thread in self._threads:
            thread.start()

    def _run(self, seed: int) -> None:
        rng = random.Random(seed)
        while not self._stop.is_set():
            point = next(self._numbers)
            body = {"points": [{"id": point, "vector": [point % 100, 1], "payload": {"number": point}}]}
            try:
                response = rng.choice(self.peers).client.put("/collections/busy/points?wait=true&timeout=20", body)
                if response.status != 200 or response.result["status"] != "completed":
                    continue  # not acknowledged
                self.acknowledged.add(point)
                found = rng.choice(self.peers).client.post("/collections/busy/points", {"ids": [point]})
            except NoResponse:
                continue
            if found.status == 200 and [one["id"] for one in found.result] != [point]:
                self.errors.append(f"point {point} was acknowledged but not found: {found}")

    def stop(self) -> None:
        self._stop.set()
        for thread in self._threads:
            thread.join()


def assert_rejects_what_the_first_release_cannot_read(peer: PeerProcess) -> None:
    response = peer.client.post("/collections/busy/cluster", {"start_resharding": {"direction": "up"}})
    assert response.status >= 400 and "all of them have been upgraded" in response.error, str(response)
    for body in NEW_KINDS:
        response = peer.client.put("/collections/newer", body)
        assert response.status >= 400 and "all of them have been upgraded" in response.error, str(response)
    response = peer.client.put("/collections/busy/vectors/words", {"sparse": {}})
    assert response.status >= 400 and "all of them have been upgraded" in response.error, str(response)


@pytest.mark.deep
@pytest.mark.parametrize("release", RELEASES)
def test_peers_are_upgraded_one_by_one_under_load(new_cluster: Any, print_result: Any, release: str) -> None:
    class OldPeer(PeerProcess):
        binary: str | None = str(released_server(release))

    cluster = new_cluster(3, kind=OldPeer)
    busy = cluster[0].client.collection("busy")
    assert busy.create({"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 2, "replication_factor": 3}).result is True
    busy.create_index("number", "integer").result
    clients = Clients(list(cluster))
    try:
        for number, peer in enumerate(cluster):
            written = len(clients.acknowledged)
            assert peer.stop() == 0
            peer.binary = None
            peer.start()
            cluster.wait_formed()
            wait_until(lambda: len(clients.acknowledged) > written + 50, "writes continue", 60)
            if number + 1 < len(cluster) and release == RELEASES[0]:
                assert_rejects_what_the_first_release_cannot_read(peer)
            # Both versions can make the changes that both support.
            for creator, name in ((peer, f"by-new-{number}"), (cluster[-1], f"by-last-{number}")):
                assert creator.create(name).result is True
            cluster.wait_equal()
    finally:
        clients.stop()
    assert not clients.errors, clients.errors[:3]

    def accepts_new_kinds() -> bool:
        return all(cluster[0].client.put(f"/collections/newer-{i}", body).status in (200, 409) for i, body in enumerate(NEW_KINDS))
    wait_until(accepts_new_kinds, "the cluster accepts the new features", 30)
    cluster.wait_equal()
    for peer in cluster:
        found = {point["id"] for point in peer.client.collection("busy").scroll_all(page=1000, with_payload=False)}
        assert clients.acknowledged <= found, f"lost: {sorted(clients.acknowledged - found)[:10]}"
    print_result(f"{len(clients.acknowledged)} points were acknowledged while three peers were upgraded, and none was lost")


@pytest.mark.parametrize("release", RELEASES)
def test_storage_of_one_released_peer_opens_with_all_its_data(new_cluster: Any, tmp_path: Path, release: str) -> None:
    """Two of three peers are lost, and the third serves its replicas again."""
    cluster = new_cluster()
    survivor = cluster.add(storage=unpack(release, "peer_of_three", tmp_path / "older"))
    survivor.reinit = True
    survivor.start()
    cluster.wait_formed()
    for name in ("copied", "tenants"):
        collection = survivor.client.collection(name)
        # Since the second release a peer leaves the in-sync sets when it stops, and this one did not stop last.
        for shard in survivor.client.get(f"/collections/{name}/cluster").result["local_shards"]:
            if release != RELEASES[0] and shard["state"] == "Dead":
                promotion = {"shard_id": shard["shard_id"], "peer_id": survivor.id, "accept_data_loss": True}
                assert survivor.client.post(f"/collections/{name}/cluster", {"force_promote_replica": promotion}).result is True
        wait_until(lambda: collection.count(exact=True).status == 200, f"{name} is served", 30)
    assert described(survivor.client, ["copied", "tenants"]) == expected(release, "peer_of_three")
    survivor.client.collection("copied").upsert([{"id": 500, "vector": [1, 2]}]).result
    assert survivor.client.collection("copied").count(exact=True).result["count"] == 61
