# SPDX-License-Identifier: Apache-2.0
"""Data written by the released versions opens intact, accepts writes and supports new features."""

from pathlib import Path
from typing import Any

import pytest

from support.older_data import described, expected, search_results, unpack, unpack_snapshot
from support.released_servers import RELEASES
from support.rest_client import RestClient


def assert_accepts_writes(client: RestClient, name: str, vector: Any) -> None:
    collection = client.collection(name)
    before = collection.count(exact=True).result["count"]
    collection.upsert([{"id": 9001, "vector": vector, "payload": {"word": "new"}}]).result
    assert collection.count(exact=True).result["count"] == before + 1
    collection.delete(points=[9001]).result


@pytest.mark.parametrize("release", RELEASES)
def test_storage_directory_opens_intact(new_server: Any, tmp_path: Path, release: str) -> None:
    server = new_server(storage=unpack(release, "single", tmp_path / "older")).start()
    names = ["plain", "named", "empty"]
    for _ in range(2):
        assert described(server.client, names) == expected(release, "single")
        assert_accepts_writes(server.client, "also", [1, 2, 3, 4])
        assert_accepts_writes(server.client, "named", {"a": [1, 2, 3]})
        # The first release did not record when a collection was created.
        assert ("created_at" in server.client.collection("plain").info().result) == (release != RELEASES[0])
        assert server.stop() == 0
        server.start()


@pytest.mark.parametrize("release", RELEASES)
def test_old_collections_support_new_features(new_server: Any, tmp_path: Path, release: str) -> None:
    server = new_server(storage=unpack(release, "single", tmp_path / "older")).start()
    plain = server.client.collection("plain")
    assert server.client.put("/collections/plain/vectors/words?wait=true", {"sparse": {"modifier": "idf"}}).result["status"] == "completed"
    plain.upsert([{"id": 5, "vector": {"": [5, 1, 0, 0.5], "words": {"indices": [3, 1], "values": [1, 2]}}}]).result
    for _ in range(2):
        point = server.client.collection("plain").retrieve([5, 6], with_vector=True).result
        assert point[0]["vector"] == {"": [5.0, 1.0, 0.0, 0.5], "words": {"indices": [1, 3], "values": [2.0, 1.0]}}
        assert point[1]["vector"] == [6.0, 1.0, 1.0, 0.5]
        assert server.stop() == 0
        server.start()


@pytest.mark.parametrize("release", RELEASES)
def test_old_snapshot_is_recovered(new_server: Any, tmp_path: Path, release: str) -> None:
    server = new_server().start()
    snapshot = unpack_snapshot(release, server.directory / "snapshots" / "older.snapshot")
    assert server.client.put("/collections/plain/snapshots/recover?wait=true", {"location": f"file://{snapshot}"}).result is True
    found = described(server.client, ["plain"])["plain"]
    assert found == expected(release, "single")["plain"]
    assert_accepts_writes(server.client, "plain", [1, 2, 3, 4])


def assert_is_rich_collection_of(release: str, client: RestClient) -> None:
    assert described(client, ["rich"]) == expected(release, "rich")["collections"]
    assert search_results(client) == expected(release, "rich")["searches"]


@pytest.mark.parametrize("release", RELEASES[1:])
def test_all_vector_and_index_types_open(new_server: Any, tmp_path: Path, release: str) -> None:
    server = new_server(storage=unpack(release, "rich", tmp_path / "older"))
    for _ in range(2):
        assert_is_rich_collection_of(release, server.start().client)
        assert server.stop() == 0


@pytest.mark.parametrize("release", RELEASES[1:])
def test_old_backup_is_restored(new_server: Any, tmp_path: Path, release: str) -> None:
    server = new_server(settings={"QDRANT__BACKUPS__FOLDER": str(unpack(release, "rich_backup", tmp_path / "backups"))}).start()
    [backup] = server.client.get("/backups").result["backups"]
    server.client.post(f"/backups/{backup['name']}/restore?wait=true").result
    assert_is_rich_collection_of(release, server.client)
