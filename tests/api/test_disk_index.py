# SPDX-License-Identifier: Apache-2.0
"""`memory: cold` on a vector and on its `hnsw_config` selects the disk-resident index."""

import numpy
import pytest

from support.uploads import upload
from support.waiting import wait_until

SIZE = 48
POINTS = 4000
BATCH = 1000
CONFIG = {"vectors": {"size": SIZE, "distance": "Euclid", "memory": "cold"},
          "hnsw_config": {"memory": "cold", "full_scan_threshold": 10},
          "optimizers_config": {"indexing_threshold": 10, "flush_interval_sec": 1}}


def draw(count, seed):
    """Returns vectors that vary in six directions only, which makes them easy to search."""
    return numpy.tile(numpy.random.default_rng(seed).integers(0, 1000, (count, 6)), SIZE // 6).tolist()


def fill(collection, first, end, seed):
    for start in range(first, end, BATCH):
        ids = list(range(start, min(start + BATCH, end)))
        collection.upsert_batch(ids, draw(len(ids), [seed, start]), [{"n": i % 100, "unindexed": i % 2} for i in ids]).result


def below(key, bound):
    return {"must": [{"key": key, "range": {"lt": bound}}]}


def strategy(collection, **body):
    [stage, *_] = collection.query(query=draw(1, 2)[0], explain=True, **body).json["explain"]["stages"]
    return stage["shards"][0]["strategy"]


def memory(server):
    return server.client.get("/collections/cold/memory").result["vectors"][0]


def index_files(server):
    return list(server.storage.rglob("ivf-*"))


def check_hits(collection, filter=None):
    """Compares default searches with exact ones. The scores must be equal, because the index rescores its hits."""
    correct = 0
    for query in draw(20, 3):
        found = collection.query(query=query, filter=filter, limit=10).result["points"]
        exact = collection.query(query=query, filter=filter, limit=10, params={"exact": True}).result["points"]
        assert len({hit["id"] for hit in found}) == 10
        correct += sum(hit in exact for hit in found)
    assert correct >= 186


def wait_for_index(collection, points=POINTS):
    def is_built():
        info = collection.info().result
        return info["status"] == "green" and info["indexed_vectors_count"] == points and strategy(collection) == "disk_index"

    wait_until(is_built, "the disk index is built", 120, poll=0.05)


@pytest.fixture
def cold(new_server):
    server = new_server().start()
    collection = server.client.collection("cold")
    collection.create(CONFIG).result
    collection.create_index("n", "integer").result
    fill(collection, 0, POINTS, 1)
    wait_for_index(collection)
    return server, collection


def test_searches_follow_filters_updates_and_deletes(cold):
    server, collection = cold
    assert "ignored_settings" not in collection.info().result
    assert memory(server)["index_type"] == "disk_index" and memory(server)["index"]["disk_bytes"] > 0
    assert strategy(collection, filter=below("n", 50)) == "disk_index"
    assert strategy(collection, filter=below("n", 1)) == "filtered_scan"
    assert strategy(collection, params={"exact": True}) == "scan"
    fill(collection, 0, 300, 2)
    collection.delete(points=list(range(300, 600))).result
    for filter in (None, below("n", 50), below("n", 1), below("unindexed", 1)):
        check_hits(collection, filter)


def test_a_restart_reuses_the_files_and_a_kill_loses_nothing(cold):
    server, collection = cold
    assert server.stop() == 0
    saved = set(index_files(server))
    collection = server.start().client.collection("cold")
    assert strategy(collection) == "disk_index"
    assert saved & set(index_files(server))

    fill(collection, POINTS, 2 * POINTS, 1)
    server.kill()
    collection = server.start().client.collection("cold")
    check_hits(collection)
    wait_for_index(collection, 2 * POINTS)
    check_hits(collection)
    assert "disk_index_discarded" not in server.log_text()


@pytest.mark.parametrize("part", ["lists", "trailer"])
def test_a_corrupt_file_is_rebuilt_without_a_write(cold, part):
    server, _ = cold
    assert server.stop() == 0
    path = max(index_files(server), key=lambda file: file.stat().st_size)
    content = path.read_bytes()
    half = len(content) // 2
    path.write_bytes(b"x" * half + content[half:] if part == "lists" else content[:-8] + b"x" * 8)
    collection = server.start().client.collection("cold")
    check_hits(collection)
    wait_until(lambda: "disk_index_discarded" in server.log_text(), "the corruption is logged")
    wait_for_index(collection)
    check_hits(collection)


def test_a_snapshot_restores_the_index(cold):
    server, _ = cold
    rest = server.client
    name = rest.post("/collections/cold/snapshots").result["name"]
    content = rest.get(f"/collections/cold/snapshots/{name}").body
    assert b"ivf-0-" in content
    assert upload(rest, "/collections/restored/snapshots/upload", content).result is True
    restored = rest.collection("restored")
    wait_for_index(restored)
    check_hits(restored)
    assert "disk_index_discarded" not in server.log_text()


def test_a_vacuum_builds_a_new_index(cold):
    server, collection = cold
    old = index_files(server)
    collection.delete(points=list(range(1500))).result
    wait_until(lambda: not any(path.exists() for path in old), "the vacuum has removed the old index", 120, poll=0.05)
    wait_for_index(collection, POINTS - 1500)
    check_hits(collection)
    check_hits(collection, below("n", 50))


def test_a_patch_switches_the_index_type_in_both_directions(cold):
    server, collection = cold
    collection.patch({"hnsw_config": {"memory": "pinned"}}).result
    check_hits(collection)
    wait_until(lambda: not index_files(server) and any(server.storage.rglob("graph-0-*")), "the graph replaces the disk index", 120, poll=0.05)
    assert "index_type" not in memory(server) and strategy(collection) != "disk_index"
    check_hits(collection)

    collection.patch({"hnsw_config": {"memory": "cold"}}).result
    check_hits(collection)
    wait_for_index(collection)
    wait_until(lambda: not any(server.storage.rglob("graph-0-*")), "the graph's file is removed")
    check_hits(collection)


def test_on_disk_alone_keeps_hnsw(new_server):
    server = new_server().start()
    collection = server.client.collection("cold")
    collection.create(CONFIG | {"hnsw_config": {"on_disk": True}}).result
    fill(collection, 0, BATCH, 1)
    wait_until(lambda: collection.info().result["indexed_vectors_count"] == BATCH, "the graph is built", 120, poll=0.05)
    assert "index_type" not in memory(server) and not index_files(server)
