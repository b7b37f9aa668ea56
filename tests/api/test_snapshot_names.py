# SPDX-License-Identifier: Apache-2.0
"""Snapshots work for every valid collection name, and one collection cannot break the snapshots of others."""

import threading
from urllib.parse import quote

from support.uploads import upload

CONFIG = {"vectors": {"size": 2, "distance": "Dot"}}
# These names are too long for a snapshot name, too long for a directory name (two with a common prefix), or start with a dot.
NAMES = ["a" * 255, "漢" * 66, "😀" * 255, "😀" * 254 + "x", ".hidden"]


def test_snapshots_of_collections_with_unusual_names(new_server):
    server = new_server().start()
    rest = server.client
    for number, name in enumerate(NAMES):
        collection = rest.collection(name)
        collection.create(CONFIG).result
        collection.upsert([{"id": number, "vector": [1, 2]}]).result
        for path in (f"{collection.path}/snapshots", f"{collection.path}/shards/0/snapshots"):
            snapshot_name = rest.post(path).result["name"]
            assert [snapshot["name"] for snapshot in rest.get(path).result] == [snapshot_name]
            archive = rest.get(f"{path}/{quote(snapshot_name)}").body
            assert rest.delete(f"{path}/{quote(snapshot_name)}").result is True
            collection.delete(points=[number]).result
            assert upload(rest, f"{path}/upload", archive).status == 200
            assert collection.ids() == [number]
    full_snapshot = server.directory / "snapshots" / rest.post("/snapshots").result["name"]
    restored = new_server(arguments=["--storage-snapshot", str(full_snapshot)]).start()
    assert [restored.client.collection(name).ids() for name in NAMES] == [[number] for number in range(len(NAMES))]


def test_snapshot_of_a_collection_that_is_being_deleted_is_not_found(new_server):
    rest = new_server().start().client
    collection = rest.collection("fleeting")
    done = threading.Event()
    unexpected = []

    def take_snapshots(path, statuses):
        while not done.is_set():
            if (response := rest.post(path)).status not in statuses:
                unexpected.append(str(response))

    threads = [threading.Thread(target=take_snapshots, args=arguments) for arguments in (
        (f"{collection.path}/snapshots", (200, 404)), (f"{collection.path}/shards/0/snapshots", (200, 404)), ("/snapshots", (200,)))]
    for thread in threads:
        thread.start()
    try:
        for _ in range(15):
            collection.create({**CONFIG, "shard_number": 3}).result
            collection.upsert([{"id": 1, "vector": [1, 2]}]).result
            assert collection.drop().result is True
    finally:
        done.set()
        for thread in threads:
            thread.join()
    assert unexpected == []
