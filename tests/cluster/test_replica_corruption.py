# SPDX-License-Identifier: Apache-2.0
"""Corrupt or diverged replicas are repaired automatically, without clients noticing."""

import shutil

import pytest

from support.corruption import alter_payloads, shard_directories
from support.replica_digests import compare_replicas, ReplicasDiverged, wait_replicas_converged
from support.rest_client import NoResponse
from support.waiting import wait_until

POINTS = 300
# With these settings, vectors are written to files when the server stops.
BODY = {"vectors": {"size": 4, "distance": "Dot"}, "hnsw_config": {"full_scan_threshold": 10},
        "optimizers_config": {"indexing_threshold": 1}}
EXPECTED = {number: ({"v": number}, [float(number % 7 + 1), 1.0, 2.0, float(number)]) for number in range(POINTS)}


def create(cluster, factor, shards):
    one = cluster[0]
    assert one.client.put("/collections/c", {**BODY, "shard_number": shards, "replication_factor": factor}).result is True
    points = [{"id": number, "vector": vector, "payload": payload} for number, (payload, vector) in EXPECTED.items()]
    assert one.client.put("/collections/c/points", {"points": points}, wait=True).status == 200
    wait_replicas_converged(cluster, "c", replicas=factor)


def content(peer):
    records = peer.client.collection("c").scroll_all(with_vector=True)
    return {record["id"]: (record["payload"], record["vector"]) for record in records}


def metric(peer, name):
    lines = [line.split() for line in peer.client.get("/metrics").text.splitlines() if line.startswith(name + " ")]
    return float(lines[0][1]) if lines else 0.0


def wait_repaired(cluster, replicas, seconds=60):
    """Waits until all replicas are identical again, asserting meanwhile that every peer serves the acknowledged data."""
    reason = "not compared yet"

    def equal():
        nonlocal reason
        for peer in cluster:
            assert content(peer) == EXPECTED, f"{peer} returns wrong data"
        try:
            reason = compare_replicas(cluster, "c")
        except ReplicasDiverged as differ:
            reason = str(differ)
        return not reason
    wait_until(equal, lambda: f"the replicas are repaired: {reason}", seconds, poll=0.2)
    wait_replicas_converged(cluster, "c", replicas=replicas)


@pytest.mark.parametrize("factor", [2, 3])
def test_diverged_replica_is_detected_and_resynced(new_cluster, factor, print_result):
    cluster = new_cluster(factor)
    create(cluster, factor, shards=1)
    victim = cluster[1]
    victim.stop()
    wait_until(lambda: content(cluster[0]) == EXPECTED, "another replica becomes primary", 30)
    alter_payloads(victim.storage / shard_directories(victim.storage)[0])
    victim.start(30)
    wait_until(lambda: metric(victim, "qdrantd_cluster_copies_mended_total") == 1, "the replica is repaired", 60)
    wait_replicas_converged(cluster, "c", replicas=factor)
    assert all(content(peer) == EXPECTED for peer in cluster)
    assert sum(metric(peer, "qdrantd_cluster_copies_different_total") for peer in cluster) == 1

    def compared():
        local = victim.client.get("/collections/c/cluster", digests="true").result["local_shards"][0]
        return local.get("compared", {}).get("equal") and "damage" not in local
    wait_until(compared, "the anti-entropy check passes", 60)


def test_majority_of_replicas_overrides_a_diverged_primary(new_cluster):
    cluster = new_cluster(3)
    create(cluster, 3, shards=1)
    for peer in cluster:
        peer.stop()
    # Among equally up-to-date replicas, the one with the lowest peer id becomes primary.
    victim = min(cluster, key=lambda peer: peer.id)
    alter_payloads(victim.storage / shard_directories(victim.storage)[0])
    for peer in cluster:
        peer.launch()
    for peer in cluster:
        peer.wait_ready(30)
    wait_until(lambda: metric(victim, "qdrantd_cluster_copies_mended_total") == 1, "the replica is repaired", 60)
    wait_replicas_converged(cluster, "c", replicas=3)
    assert all(content(peer) == EXPECTED for peer in cluster)


def flip_bit(path):
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 0x10
    path.write_bytes(data)


def largest_file(directory, pattern):
    return max(directory.glob(pattern), key=lambda path: path.stat().st_size)


def replace_with_file(directory):
    shutil.rmtree(directory)
    directory.write_text("not a directory")


def empty_directory(directory):
    shutil.rmtree(directory)
    directory.mkdir()


CORRUPTIONS = {
    "vectors": lambda directory: flip_bit(largest_file(directory, "segments/*/vec-*")),
    "vectors missing": lambda directory: largest_file(directory, "segments/*/vec-*").unlink(),
    "table": lambda directory: flip_bit(largest_file(directory, "store/*.sst")),
    "table missing": lambda directory: largest_file(directory, "store/*.sst").unlink(),
    "manifest": lambda directory: flip_bit(largest_file(directory, "store/MANIFEST-*")),
    "current": lambda directory: (directory / "store" / "CURRENT").write_text("nothing"),
    "current missing": lambda directory: (directory / "store" / "CURRENT").unlink(),
    "durable mark": lambda directory: (directory / "durable-mark").write_bytes(b"x" * (directory / "durable-mark").stat().st_size),
    "durable mark missing": lambda directory: (directory / "durable-mark").unlink(),
    "empty": empty_directory,
    "missing": shutil.rmtree,
    "a file": replace_with_file,
}


@pytest.mark.parametrize("factor", [2, 3])
def test_corrupt_files_of_each_kind_are_replaced(new_cluster, factor, print_result):
    cluster = new_cluster(factor)
    create(cluster, factor, shards=len(CORRUPTIONS))
    victim = cluster[1]
    # Reopening the store flushes the writes into tables.
    victim.stop()
    victim.start(30)
    wait_replicas_converged(cluster, "c", replicas=factor)
    victim.stop()
    directories = shard_directories(victim.storage)
    assert len(directories) == len(CORRUPTIONS)
    for directory, corrupt in zip(directories, CORRUPTIONS.values()):
        corrupt(victim.storage / directory)
    # The metadata also records which shards were created, so this file can be rebuilt.
    flip_bit(next(victim.storage.glob("collections/*.shards")))
    victim.start(30)
    wait_repaired(cluster, factor)
    print_result(f"factor {factor}: {metric(victim, 'qdrantd_cluster_copies_mended_total'):.0f} of {len(CORRUPTIONS)} replicas resynced")
    wait_until(lambda: metric(victim, "qdrantd_cluster_damaged_copies") == 0, "no replica is corrupt")
    # The repaired replicas are complete: they serve all data on their own.
    for peer in cluster:
        if peer is not victim:
            peer.stop()

    def serves_all_data():
        try:
            return victim.client.collection("c").scroll().status == 200 and content(victim) == EXPECTED
        except (NoResponse, AssertionError):
            return False
    wait_until(serves_all_data, "the repaired replicas serve all data", 60)


def test_replica_without_files_is_not_mistaken_for_an_empty_one(new_cluster):
    cluster = new_cluster(2)
    create(cluster, 2, shards=2)
    victim = cluster[1]
    victim.kill()
    shutil.rmtree(victim.storage / "collections")
    victim.start(30)
    wait_repaired(cluster, 2)


def test_disk_corruption_in_an_idle_shard_is_detected(new_cluster):
    cluster = new_cluster(2)
    create(cluster, 2, shards=1)
    victim = cluster[1]
    victim.stop()
    victim.start(30)
    wait_replicas_converged(cluster, "c", replicas=2)
    flip_bit(largest_file(victim.storage / shard_directories(victim.storage)[0], "segments/*/vec-*"))
    wait_until(lambda: metric(victim, "qdrantd_cluster_copies_mended_total") == 1, "the corruption is detected and repaired", 90)
    wait_replicas_converged(cluster, "c", replicas=2)
    assert content(victim) == EXPECTED


def test_files_deleted_under_a_running_replica_are_restored(new_cluster):
    cluster = new_cluster(2)
    create(cluster, 2, shards=3)
    victim = cluster[1]
    directories = [victim.storage / directory for directory in shard_directories(victim.storage)]
    shutil.rmtree(directories[0] / "store")
    shutil.rmtree(directories[1])
    (directories[2] / "durable-mark").unlink()
    wait_until(lambda: metric(victim, "qdrantd_cluster_copies_mended_total") == 3, "the replicas are repaired", 60, poll=0.1)
    wait_repaired(cluster, 2)
    assert all((directory / "store" / "CURRENT").exists() and (directory / "durable-mark").exists() for directory in directories)


def test_corrupt_last_in_sync_replica_is_left_untouched(new_cluster):
    cluster = new_cluster(3)
    create(cluster, 2, shards=1)
    last, other = [peer for peer in cluster if peer.client.get("/collections/c/cluster").result["local_shards"]]
    other.stop()
    wait_until(lambda: last.client.collection("c").upsert([{"id": 9999, "vector": [1, 2, 3, 4]}]).status == 200, "the remaining replica accepts writes", 60)
    last.stop()
    directory = last.storage / shard_directories(last.storage)[0]
    flip_bit(largest_file(directory, "segments/*/vec-*"))
    files = sorted(path.relative_to(directory) for path in directory.rglob("vec-*"))
    last.start(30)
    # Its replica cannot be recovered, which must not keep it from serving other collections.
    other.start(30)
    info = wait_until(lambda: (now := last.client.get("/collections/c").result)["status"] == "red" and now, "the shard is red", 30)
    assert "corrupt" in str(info["optimizer_status"])

    def replicas():
        view = last.client.get("/collections/c/cluster").result
        return view["local_shards"][0]["state"], view["remote_shards"][0]["state"]
    wait_until(lambda: replicas()[0] == "Active", "the last replica is Active", 10)
    assert sorted(path.relative_to(directory) for path in directory.rglob("vec-*")) == files
    advice = f"`force_promote_replica`: shard_id 0, peer_id {other.id}"
    wait_until(lambda: advice in last.client.get("/cluster/health").result["findings"][0]["action"], "health names the healthy replica")
    last.client.collection("c").upsert([{"id": 9998, "vector": [1, 2, 3, 4]}]).expect_error(500, "replica of shard 0 is corrupt")
    # Accepting data loss promotes the other replica, and both end up with its data.
    promote = {"force_promote_replica": {"shard_id": 0, "peer_id": other.id, "accept_data_loss": True}}
    wait_until(lambda: last.client.post("/collections/c/cluster", promote).status == 200, "the other replica is promoted", 30)
    wait_replicas_converged(cluster, "c", replicas=2)
    assert content(last) == content(other) == EXPECTED
