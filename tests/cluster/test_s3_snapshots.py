# SPDX-License-Identifier: Apache-2.0
"""Snapshots in a bucket (`snapshots_storage: s3`): every scope, multipart uploads, recovery and shared buckets."""

import hashlib
import random
from collections.abc import Iterator
from typing import Any

import pytest

from support.object_store import ACCESS_KEY, SECRET_KEY, ObjectStore
from support.server_process import ServerProcess
from support.uploads import upload

COLLECTION, SHARD, FULL = "/collections/c/snapshots", "/collections/c/shards/0/snapshots", "/snapshots"
PART_BYTES = 8 << 20


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ObjectStore]:
    made = ObjectStore(tmp_path_factory.mktemp("s3"))
    yield made
    made.stop()


@pytest.fixture
def prefix(tmp_path: Any) -> str:
    return f"snapshots/{tmp_path.name}"


@pytest.fixture
def start(new_peer: Any, store: ObjectStore, prefix: str) -> Any:
    """Starts a standalone server with one point in the collection `c`. `changes` replace keys of `s3_config`."""
    def started(size: int = 2, variables: dict[str, str] | None = None, **changes: str) -> Any:
        bucket = {"bucket": store.bucket, "region": "us-east-1", "endpoint_url": store.url, "access_key": ACCESS_KEY, "secret_key": SECRET_KEY, **changes}
        settings = {"QDRANT__STORAGE__SNAPSHOTS_PATH": f"./{prefix}", "QDRANT__STORAGE__SNAPSHOTS_CONFIG__SNAPSHOTS_STORAGE": "s3",
                    **{f"QDRANT__STORAGE__SNAPSHOTS_CONFIG__S3_CONFIG__{key.upper()}": value for key, value in bucket.items() if value},
                    **(variables or {})}
        server = new_peer(kind=ServerProcess, settings=settings).start()
        assert server.client.collection("c").create({"vectors": {"size": size, "distance": "Dot"}}).result is True
        assert server.client.collection("c").upsert([{"id": 0, "vector": [1] * size}]).result
        return server
    return started


def exists(store: ObjectStore, key: str) -> bool:
    status = store.request("HEAD", f"/{store.bucket}/{key}")
    assert status in (200, 404)
    return status == 200


def count(server: Any, collection: str = "c") -> int:
    return int(server.client.collection(collection).count().result["count"])


def test_create_list_download_and_delete(start: Any, store: ObjectStore, prefix: str) -> None:
    server = start()
    rest = server.client
    created = {url: rest.post(url).result for url in (COLLECTION, SHARD, FULL)}
    for url, directory in ((COLLECTION, "c/"), (SHARD, "c/shards/0/"), (FULL, "")):
        snapshot = created[url]
        key, named = f"{prefix}/{directory}{snapshot['name']}", f"{url}/{snapshot['name']}"
        assert exists(store, key)
        assert rest.get(url).result == [snapshot], "a listing shows only its own scope"
        content = rest.get(named).body
        assert len(content) == snapshot["size"] and hashlib.sha256(content).hexdigest() == snapshot["checksum"]
        assert int(rest.request("HEAD", named).headers["content-length"]) == snapshot["size"]
        assert rest.get(named, headers={"Range": "bytes=100-199"}).body == content[100:200]
        assert rest.delete(named).result is True
        assert not exists(store, key) and not exists(store, f"{key}.checksum")
        assert rest.get(url).result == []
        assert rest.get(named).status == 404
        rest.delete(named).expect_error(404, snapshot["name"])
    assert not (server.directory / "snapshots").exists()
    assert list((server.storage / "tmp").iterdir()) == []


def test_a_large_snapshot_travels_in_parts_and_is_recovered(start: Any) -> None:
    size, points = 2048, 2200
    server = start(size)
    rest, noise = server.client, random.Random(1)
    vector = [noise.randrange(100) for _ in range(size)]
    for first in range(0, points, 200):
        assert rest.collection("c").upsert([{"id": i, "vector": [i, *vector[1:]]} for i in range(first, first + 200)]).result
    snapshot = rest.post(SHARD).result
    assert snapshot["size"] > 2 * PART_BYTES
    content = rest.get(f"{SHARD}/{snapshot['name']}").body
    assert hashlib.sha256(content).hexdigest() == snapshot["checksum"]
    across_parts = rest.get(f"{SHARD}/{snapshot['name']}", headers={"Range": f"bytes=77-{PART_BYTES + 999}"})
    assert across_parts.status == 206 and across_parts.body == content[77:PART_BYTES + 1000]

    assert rest.collection("c").delete(points=list(range(100))).result
    rest.put(f"{SHARD}/recover", {"location": snapshot["name"], "checksum": "0" * 64}).expect_error(400, "checksum mismatch")
    assert rest.put(f"{SHARD}/recover", {"location": snapshot["name"], "checksum": snapshot["checksum"]}).result is True
    assert count(server) == points


def test_another_server_recovers_from_the_same_bucket(start: Any) -> None:
    first, second = start(), start()
    assert first.client.collection("c").upsert([{"id": 1, "vector": [3, 4]}]).result
    snapshot = first.client.post(COLLECTION).result
    assert second.client.get(COLLECTION).result == [snapshot]
    own_url = f"http://{second.host}:{second.http_port}{COLLECTION}/{snapshot['name']}"
    assert second.client.put(f"{COLLECTION}/recover", {"location": own_url}).result is True
    assert count(second) == 2

    content = second.client.get(f"{COLLECTION}/{snapshot['name']}").body
    assert upload(second.client, "/collections/d/snapshots/upload", content).result is True
    assert count(second, "d") == 2
    assert second.client.get("/collections/d/snapshots").result == []
    second.client.put(f"{SHARD}/recover", {"location": "absent.snapshot"}).expect_error(404, "absent.snapshot")


def test_servers_do_not_overwrite_each_others_snapshots(start: Any) -> None:
    servers = [start(), start()]
    # The names differ only in their time, which has a resolution of one second.
    created = [server.client.post(FULL).result for _ in range(3) for server in servers]
    assert servers[0].client.get(FULL).result == sorted(created, key=lambda snapshot: snapshot["name"])


def test_only_objects_that_are_named_like_snapshots_are_touched(start: Any, store: ObjectStore, prefix: str) -> None:
    for name in ("notes.txt", "by-qdrant.snapshot", "deeper/a.snapshot"):
        assert store.request("PUT", f"/{store.bucket}/{prefix}/c/{name}", b"theirs") == 200
    rest = start().client
    (listed,) = rest.get(COLLECTION).result
    assert listed["name"] == "by-qdrant.snapshot" and "checksum" not in listed
    for name in ("notes.txt", "deeper%2Fa.snapshot", "by-qdrant"):
        assert rest.get(f"{COLLECTION}/{name}").status == 404, name
        assert rest.delete(f"{COLLECTION}/{name}").status == 404, name
    assert exists(store, f"{prefix}/c/notes.txt") and exists(store, f"{prefix}/c/deeper/a.snapshot")


def test_credentials_come_from_aws_variables(start: Any) -> None:
    variables = {"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY, "AWS_SESSION_TOKEN": ""}
    assert start(variables=variables, access_key="", secret_key="").client.post(COLLECTION).result["checksum"]


def test_a_failure_of_the_bucket_is_reported(start: Any) -> None:
    server = start(secret_key="outdated")
    server.client.post(COLLECTION).expect_error(500, "SignatureDoesNotMatch")
    server.client.get(COLLECTION).expect_error(500, "SignatureDoesNotMatch")
    assert "outdated" not in server.log_text()
    assert list((server.storage / "tmp").iterdir()) == []
