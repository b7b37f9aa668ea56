# SPDX-License-Identifier: Apache-2.0
"""One of three peers exceeds a cluster quota. Writes continue if another replica has space, and are rejected otherwise."""

from pathlib import Path
from typing import Any

from support.file_systems import Filler, tmpfs
from support.waiting import wait_until

DISK_MIB = 256
# A small WAL keeps the full-disk reserve from interfering.
SMALL_LOG = {"wal_capacity_mb": 4}


def put(peer: Any, name: str, numbers: range) -> Any:
    points = [{"id": number, "vector": [number % 7 + 1, 1]} for number in numbers]
    return peer.client.put(f"/collections/{name}/points", {"points": points}, wait=True)


def exceeded(peer: Any) -> dict[int, bool]:
    return {int(peer): usage["exceeded"] for peer, usage in peer.client.get("/quotas").result["peers"].items()}


def test_peer_over_its_quota_fails_over_or_rejects_writes(tmp_path: Path, new_cluster: Any) -> None:
    with tmpfs(tmp_path / "disk", DISK_MIB) as small_disk:
        cluster = new_cluster()
        # The first peer's quota settings apply, because no other peer has any.
        cluster.add(settings={"QDRANT__STORAGE__QUOTAS__MAX_DISK_USAGE_PERCENT": "80"}).start(30)
        cluster.add().start(30)
        cluster.add(storage=small_disk / "storage").start(30)
        cluster.wait_formed()
        victim = cluster[2]
        wait_until(lambda: victim.client.get("/quotas").result["config"] == {"enabled": False, "max_disk_usage_percent": 80}, "the quotas from the settings apply")
        for name, replicas in (("c", 3), ("alone", 1)):
            body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 3, "replication_factor": replicas, "wal_config": SMALL_LOG}
            assert cluster[0].client.put(f"/collections/{name}", body).result is True
            assert put(cluster[1], name, range(50)).status == 200

        others = max(peer.client.get("/quotas").result["usage"]["disk_usage_percent"] for peer in cluster if peer is not victim)
        limit = max(60, others + 2)
        filler = Filler(small_disk)
        filler.leave((DISK_MIB << 20) * (99 - limit) // 100)
        config = {"enabled": True, "max_disk_usage_percent": limit}
        assert victim.client.put("/quotas?wait=true", config).result is True
        assert all(peer.client.get("/quotas").result["config"] == config for peer in cluster)
        # A peer that responds slowly is omitted from the report.
        wait_until(lambda: exceeded(cluster[0]) == {peer.id: peer is victim for peer in cluster}, lambda: f"{exceeded(cluster[0])}")

        # Another replica takes over where the peer is the primary, and clients see a delay at most.
        for number in range(50, 60):
            assert put(cluster[number % 3], "c", range(number, number + 3)).status == 200
        rejected = put(cluster[0], "alone", range(50, 100))
        assert rejected.expect_error(507, "Disk usage is at ").startswith("Insufficient storage: ")
        assert cluster[1].client.post("/collections/alone/points/delete", {"points": list(range(50))}, wait=True).status == 200

        filler.release()
        wait_until(lambda: put(cluster[0], "alone", range(50)).status == 200, "writes succeed again")
        wait_until(lambda: exceeded(cluster[1]) == dict.fromkeys((peer.id for peer in cluster), False), lambda: f"{exceeded(cluster[1])}")
        for peer in cluster:
            peer.kill()


def test_a_peer_restarted_over_its_quota_gets_its_replicas_back(tmp_path: Path, new_cluster: Any) -> None:
    with tmpfs(tmp_path / "disk", DISK_MIB) as small_disk:
        cluster = new_cluster(2)
        victim = cluster.add(storage=small_disk / "storage").start(30)
        cluster.wait_formed()
        body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 2, "replication_factor": 3, "wal_config": SMALL_LOG}
        assert cluster[0].client.put("/collections/c", body).result is True
        assert put(cluster[0], "c", range(50)).status == 200
        Filler(small_disk).leave((DISK_MIB << 20) * 35 // 100)
        assert victim.client.put("/quotas?wait=true", {"enabled": True, "max_disk_usage_percent": 60}).result is True
        wait_until(lambda: exceeded(victim).get(victim.id), "the quota is exceeded")
        try:
            assert victim.stop() == 0
            victim.start(30)

            def states() -> list[str]:
                return [one["state"] for one in victim.client.get("/collections/c/cluster").result["local_shards"]]
            wait_until(lambda: states() == ["Active", "Active"], lambda: f"active replicas: {states()}")
        finally:
            for peer in cluster:
                peer.kill()
