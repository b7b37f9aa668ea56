#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Generates the golden data of a released version, which every later version must open. See README.md in this directory.

Usage: QDRANTD_BINARY=RELEASED_SERVER_BINARY tests/golden/upgrade/make.py COMMIT
"""

import json
import lzma
import sys
import tempfile
import uuid
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1]))

from support.older_data import described, pack, search_results  # noqa: E402
from support.peer_group import PeerGroup  # noqa: E402
from support.peer_process import PeerProcess  # noqa: E402
from support.rest_client import RestClient  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402
from support.waiting import wait_until  # noqa: E402

INDEXES: dict[str, Any] = {"word": "keyword", "number": {"type": "integer", "lookup": True, "range": True}, "price": "float",
                           "flag": {"type": "bool"}, "list[].word": {"type": "keyword", "is_tenant": False}}


def payload_of(number: int) -> dict[str, Any]:
    return {"word": f"w{number % 7}", "number": number, "price": number / 4, "flag": number % 2 == 0,
            "list": [{"word": "x"}, {"word": f"w{number % 3}"}], "text": f"some text {number}"}


def fill_plain(client: RestClient) -> None:
    """Covers payload indexes, several kinds of update, deletes, an alias, strict mode and metadata."""
    plain = client.collection("plain")
    assert plain.create({"vectors": {"size": 4, "distance": "Dot"}, "metadata": {"made": "before"},
                         "hnsw_config": {"m": 8, "payload_m": 4}, "optimizers_config": {"indexing_threshold": 1}}).result
    for field, schema in INDEXES.items():
        plain.create_index(field, schema).result
    plain.upsert([{"id": i, "vector": [i, 1, i % 5, 0.5], "payload": payload_of(i)} for i in range(1, 121)]).result
    plain.upsert([{"id": i, "vector": [0, i, 0, 1], "payload": {"word": "again"}} for i in range(10, 20)]).result
    plain.delete(points=[1, 2, 3]).result
    plain.delete(filter={"must": [{"key": "number", "range": {"gte": 110}}]}).result
    client.post("/collections/plain/points/payload?wait=true", {"payload": {"later": [1, None]}, "points": [30, 31]}).result
    client.put("/collections/plain/points/vectors?wait=true", {"points": [{"id": 40, "vector": [9, 9, 9, 9]}]}).result
    client.post("/collections/aliases", {"actions": [{"create_alias": {"collection_name": "plain", "alias_name": "also"}}]}).result
    client.patch("/collections/plain", {"strict_mode_config": {"enabled": True, "max_query_limit": 5000}}).result


def fill_named(client: RestClient) -> None:
    named = client.collection("named")
    assert named.create({"vectors": {"a": {"size": 3, "distance": "Cosine"}, "b": {"size": 2, "distance": "Euclid", "on_disk": True}},
                         "shard_number": 2, "on_disk_payload": False}).result
    named.upsert([{"id": str(uuid.UUID(int=i)), "vector": {"a": [i, 1, 2], "b": [i, i]} if i % 3 else {"a": [1, i, 1]},
                   "payload": {"number": i}} for i in range(1, 41)]).result
    assert client.collection("empty").create({}).result


def fill_rich(client: RestClient) -> None:
    """Covers every vector type, quantization, and text, geo and datetime indexes."""
    rich = client.collection("rich")
    assert rich.create({
        "vectors": {"dense": {"size": 4, "distance": "Euclid", "quantization_config": {"scalar": {"type": "int8"}}},
                    "bytes": {"size": 2, "distance": "Manhattan", "datatype": "uint8"},
                    "multi": {"size": 2, "distance": "Dot", "datatype": "float16", "multivector_config": {"comparator": "max_sim"}}},
        "sparse_vectors": {"words": {"modifier": "idf"}}, "optimizers_config": {"indexing_threshold": 1}}).result
    for field, schema in (("text", {"type": "text", "phrase_matching": True}), ("place", "geo"), ("day", "datetime")):
        rich.create_index(field, schema).result
    texts = {i: f"a Wörterbuch about topic{i % 7}" + " and more" * (i // 7) for i in range(1, 101)}
    rich.upsert([{"id": i, "vector": {"dense": [i / 7, i % 3, i % 11, 1], "bytes": [2 * i, 0], "multi": [[i, 1], [1, i / 2]],
                                      "words": {"text": text, "model": "qdrant/bm25"}},
                  "payload": {"text": text, "place": {"lon": i / 10, "lat": i / 10}, "day": f"2024-01-{i % 28 + 1:02}T12:00:00Z"}}
                 for i, text in texts.items()]).result
    wait_until(lambda: rich.info().result["indexed_vectors_count"] > 0 and rich.info().result["status"] == "green", "the vectors are indexed")


def make_rich(release: str, directory: Path) -> dict[str, Any]:
    """Writes a storage directory with the collection `rich`, and a backup of it. Returns the expected contents."""
    server = ServerProcess(directory, settings={"QDRANT__BACKUPS__FOLDER": str(directory / "backups")}).start()
    fill_rich(server.client)
    contents = {"collections": described(server.client, ["rich"]), "searches": search_results(server.client)}
    assert all(contents["searches"].values()), contents["searches"]
    assert server.client.post("/backups?wait=true").result["state"] == "complete"
    assert server.stop() == 0
    pack(release, server.storage, "rich")
    pack(release, directory / "backups", "rich_backup")
    return contents


def make_single(release: str, directory: Path) -> dict[str, Any]:
    server = ServerProcess(directory).start()
    fill_plain(server.client)
    fill_named(server.client)
    contents = described(server.client, ["plain", "named", "empty"])
    snapshot = server.client.post("/collections/plain/snapshots").result["name"]
    assert server.stop() == 0
    archive = next((directory / "snapshots").rglob(snapshot))
    (HERE / release / "plain.snapshot.xz").write_bytes(lzma.compress(archive.read_bytes(), preset=9))
    pack(release, server.storage, "single")
    return contents


def make_peer(release: str, directory: Path) -> dict[str, Any]:
    """Writes the storage of the second of three peers, which holds a replica of every shard. Returns the expected contents."""
    count = iter(range(9))
    group = PeerGroup(lambda kind=PeerProcess, **options: kind(directory / f"peer{next(count)}", **options), 3)
    client = group[0].client
    replicated = client.collection("copied")
    assert replicated.create({"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 2, "replication_factor": 3}).result
    replicated.create_index("number", "integer").result
    replicated.upsert([{"id": i, "vector": [i, 1], "payload": {"number": i}} for i in range(1, 61)]).result
    tenants = client.collection("tenants")
    assert tenants.create({"vectors": {"size": 2, "distance": "Dot"}, "sharding_method": "custom", "replication_factor": 3}).result
    for key in ("north", 7):
        client.put("/collections/tenants/shards", {"shard_key": key}).result
        client.put("/collections/tenants/points?wait=true", {
            "shard_key": key, "points": [{"id": i + (100 if key == 7 else 0), "vector": [i, 2], "payload": {"of": key}} for i in range(1, 11)]}).result
    group.wait_equal()
    contents = described(client, ["copied", "tenants"])
    for peer in reversed(group.peers):
        assert peer.stop() == 0
    pack(release, group[1].storage, "peer_of_three")
    return contents


def main() -> None:
    release = sys.argv[1]
    (HERE / release).mkdir()
    with tempfile.TemporaryDirectory() as directory:
        expected = {"single": make_single(release, Path(directory) / "single"), "rich": make_rich(release, Path(directory) / "rich"),
                    "peer_of_three": make_peer(release, Path(directory))}
    (HERE / release / "expected.json").write_text(json.dumps(expected, sort_keys=True, separators=(",", ":")) + "\n")


if __name__ == "__main__":
    main()
