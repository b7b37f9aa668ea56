# SPDX-License-Identifier: Apache-2.0
"""Copies of shards that are damaged, or differ from the others, are filled anew without anybody's help, and nobody notices."""

import shutil

import pytest

from support.copy_digests import compare_copies, CopiesDiffer, wait_copies_equal
from support.damage import alter_payloads, shard_folders
from support.rest_client import NotAnswering
from support.waiting import wait_until

POINTS = 300
# The vectors go into files as soon as the server stops.
BODY = {"vectors": {"size": 4, "distance": "Dot"}, "hnsw_config": {"full_scan_threshold": 10},
        "optimizers_config": {"indexing_threshold": 1}}
EXPECTED = {number: ({"v": number}, [float(number % 7 + 1), 1.0, 2.0, float(number)]) for number in range(POINTS)}


def create(cluster, factor, shards):
    one = cluster[0]
    assert one.client.put("/collections/c", {**BODY, "shard_number": shards, "replication_factor": factor}).result is True
    points = [{"id": number, "vector": vector, "payload": payload} for number, (payload, vector) in EXPECTED.items()]
    assert one.client.put("/collections/c/points", {"points": points}, wait=True).status == 200
    wait_copies_equal(cluster, "c", copies=factor)


def content(peer):
    records = peer.client.collection("c").scroll_all(with_vector=True)
    return {record["id"]: (record["payload"], record["vector"]) for record in records}


def metric(peer, name):
    lines = [line.split() for line in peer.client.get("/metrics").text.splitlines() if line.startswith(name + " ")]
    return float(lines[0][1]) if lines else 0.0


def wait_mended(cluster, copies, seconds=60):
    """All copies are equal again; until then every peer tells what was acknowledged."""
    why = "not compared yet"

    def equal():
        nonlocal why
        for peer in cluster:
            assert content(peer) == EXPECTED, f"{peer} tells something else"
        try:
            why = compare_copies(cluster, "c")
        except CopiesDiffer as differ:
            why = str(differ)
        return not why
    wait_until(equal, lambda: f"the copies are mended: {why}", seconds, poll=0.2)
    wait_copies_equal(cluster, "c", copies=copies)


@pytest.mark.parametrize("factor", [2, 3])
def test_a_copy_that_differs_is_found_and_filled_anew(new_cluster, factor, say):
    cluster = new_cluster(factor)
    create(cluster, factor, shards=1)
    victim = cluster[1]
    victim.stop()
    wait_until(lambda: content(cluster[0]) == EXPECTED, "another copy reigns", 30)
    alter_payloads(victim.storage / shard_folders(victim.storage)[0])
    victim.start(30)
    wait_until(lambda: metric(victim, "qdrantd_cluster_copies_mended_total") == 1, "the copy was mended", 60)
    wait_copies_equal(cluster, "c", copies=factor)
    assert all(content(peer) == EXPECTED for peer in cluster)
    assert sum(metric(peer, "qdrantd_cluster_copies_different_total") for peer in cluster) == 1

    def compared():
        local = victim.client.get("/collections/c/cluster", digests="true").result["local_shards"][0]
        return local.get("compared", {}).get("equal") and "damage" not in local
    wait_until(compared, "the copies were compared again", 60)


def test_most_copies_count_also_against_the_one_that_reigns(new_cluster):
    cluster = new_cluster(3)
    create(cluster, 3, shards=1)
    for peer in cluster:
        peer.stop()
    # Of copies that know the same, the one with the least number reigns.
    victim = min(cluster, key=lambda peer: peer.id)
    alter_payloads(victim.storage / shard_folders(victim.storage)[0])
    for peer in cluster:
        peer.launch()
    for peer in cluster:
        peer.wait_ready(30)
    wait_until(lambda: metric(victim, "qdrantd_cluster_copies_mended_total") == 1, "the copy was mended", 60)
    wait_copies_equal(cluster, "c", copies=3)
    assert all(content(peer) == EXPECTED for peer in cluster)


def flip(path):
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 0x10
    path.write_bytes(data)


def first(folder, pattern):
    return max(folder.glob(pattern), key=lambda path: path.stat().st_size)


def file_in_place(folder):
    shutil.rmtree(folder)
    folder.write_text("no folder")


def emptied(folder):
    shutil.rmtree(folder)
    folder.mkdir()


DAMAGES = {
    "vectors": lambda folder: flip(first(folder, "segments/*/vec-*")),
    "vectors gone": lambda folder: first(folder, "segments/*/vec-*").unlink(),
    "table": lambda folder: flip(first(folder, "store/*.sst")),
    "table gone": lambda folder: first(folder, "store/*.sst").unlink(),
    "manifest": lambda folder: flip(first(folder, "store/MANIFEST-*")),
    "current": lambda folder: (folder / "store" / "CURRENT").write_text("nothing"),
    "current gone": lambda folder: (folder / "store" / "CURRENT").unlink(),
    "mark": lambda folder: (folder / "durable-mark").write_bytes(b"x" * (folder / "durable-mark").stat().st_size),
    "mark gone": lambda folder: (folder / "durable-mark").unlink(),
    "empty": emptied,
    "gone": shutil.rmtree,
    "a file": file_in_place,
}


@pytest.mark.parametrize("factor", [2, 3])
def test_damaged_files_of_each_kind_are_replaced(new_cluster, factor, say):
    cluster = new_cluster(factor)
    create(cluster, factor, shards=len(DAMAGES))
    victim = cluster[1]
    # What was written goes into tables when the files are opened again.
    victim.stop()
    victim.start(30)
    wait_copies_equal(cluster, "c", copies=factor)
    victim.stop()
    folders = shard_folders(victim.storage)
    assert len(folders) == len(DAMAGES)
    for folder, damage in zip(folders, DAMAGES.values()):
        damage(victim.storage / folder)
    # Which shards were made is known from the metadata, too.
    flip(next(victim.storage.glob("collections/*.shards")))
    victim.start(30)
    wait_mended(cluster, factor)
    say(f"factor {factor}: {metric(victim, 'qdrantd_cluster_copies_mended_total'):.0f} of {len(DAMAGES)} copies filled anew")
    wait_until(lambda: metric(victim, "qdrantd_cluster_damaged_copies") == 0, "no copy is damaged")
    # They are whole: alone, they tell everything.
    for peer in cluster:
        if peer is not victim:
            peer.stop()

    def alone():
        try:
            return victim.client.collection("c").scroll().status == 200 and content(victim) == EXPECTED
        except (NotAnswering, AssertionError):
            return False
    wait_until(alone, "the mended copies tell everything", 60)


def test_a_copy_without_any_files_is_not_taken_for_an_empty_one(new_cluster):
    cluster = new_cluster(2)
    create(cluster, 2, shards=2)
    victim = cluster[1]
    victim.kill()
    shutil.rmtree(victim.storage / "collections")
    victim.start(30)
    wait_mended(cluster, 2)


def test_damage_on_the_disk_of_a_quiet_shard_is_found(new_cluster):
    cluster = new_cluster(2)
    create(cluster, 2, shards=1)
    victim = cluster[1]
    victim.stop()
    victim.start(30)
    wait_copies_equal(cluster, "c", copies=2)
    flip(first(victim.storage / shard_folders(victim.storage)[0], "segments/*/vec-*"))
    wait_until(lambda: metric(victim, "qdrantd_cluster_copies_mended_total") == 1, "the damage is found and mended", 90)
    wait_copies_equal(cluster, "c", copies=2)
    assert content(victim) == EXPECTED


def test_files_deleted_under_a_running_replica_are_restored(new_cluster):
    cluster = new_cluster(2)
    create(cluster, 2, shards=3)
    victim = cluster[1]
    folders = [victim.storage / folder for folder in shard_folders(victim.storage)]
    shutil.rmtree(folders[0] / "store")
    shutil.rmtree(folders[1])
    (folders[2] / "durable-mark").unlink()
    wait_until(lambda: metric(victim, "qdrantd_cluster_copies_mended_total") == 3, "the replicas are repaired", 60, poll=0.1)
    wait_mended(cluster, 2)
    assert all((folder / "store" / "CURRENT").exists() and (folder / "durable-mark").exists() for folder in folders)


def test_the_last_copy_is_kept_as_it_is(new_cluster):
    cluster = new_cluster(3)
    create(cluster, 2, shards=1)
    last, other = [peer for peer in cluster if peer.client.get("/collections/c/cluster").result["local_shards"]]
    other.stop()
    wait_until(lambda: last.client.collection("c").upsert([{"id": 9999, "vector": [1, 2, 3, 4]}]).status == 200, "one copy is left", 60)
    last.stop()
    folder = last.storage / shard_folders(last.storage)[0]
    flip(first(folder, "segments/*/vec-*"))
    files = sorted(path.relative_to(folder) for path in folder.rglob("vec-*"))
    last.start(30)
    # Its replica cannot be recovered, which must not keep it from serving other collections.
    other.start(30)
    info = wait_until(lambda: (now := last.client.get("/collections/c").result)["status"] == "red" and now, "the shard is red", 30)
    assert "damaged" in str(info["optimizer_status"])

    def copies():
        told = last.client.get("/collections/c/cluster").result
        return told["local_shards"][0]["state"], told["remote_shards"][0]["state"]
    wait_until(lambda: copies()[0] == "Active", "the last copy is the member", 10)
    assert sorted(path.relative_to(folder) for path in folder.rglob("vec-*")) == files
    advice = f"`force_promote_replica`: shard_id 0, peer_id {other.id}"
    wait_until(lambda: advice in last.client.get("/cluster/health").result["findings"][0]["action"], "health names the healthy replica")
    last.client.collection("c").upsert([{"id": 9998, "vector": [1, 2, 3, 4]}]).expect_error(500, "replica of shard 0 is corrupt")
    # Who gives it up gets what the other one has, and both are filled.
    promote = {"force_promote_replica": {"shard_id": 0, "peer_id": other.id, "accept_data_loss": True}}
    wait_until(lambda: last.client.post("/collections/c/cluster", promote).status == 200, "the other copy is promoted", 30)
    wait_copies_equal(cluster, "c", copies=2)
    assert content(last) == content(other) == EXPECTED
