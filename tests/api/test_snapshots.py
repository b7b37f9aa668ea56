# SPDX-License-Identifier: Apache-2.0
"""Collection, shard and full storage snapshots: creating, listing, downloading, deleting and every way of recovering them."""

import hashlib
import http.client
import http.server
import io
import itertools
import json
import re
import tarfile
import threading
from pathlib import Path

import pytest
from qdrant_client import QdrantClient

from support.file_systems import directory_in_memory
from support.server_process import ServerProcess, StartFailed
from support.uploads import upload
from support.waiting import wait_until


@pytest.fixture(scope="module")
def snapshot_server(tmp_path_factory):
    """A dedicated server for this module, because snapshots outlive their collections."""
    with directory_in_memory(tmp_path_factory.mktemp("snapshots")) as memory:
        server = ServerProcess(memory).start()
        yield server
        assert server.stop() == 0, server.log_tail()


@pytest.fixture
def rest(snapshot_server):
    yield snapshot_server.client
    snapshot_server.assert_running()


@pytest.fixture
def populated(new_collection):
    collection = new_collection(size=2, shard_number=2)
    fill(collection, range(40))
    assert collection.create_index("n", "integer").status == 200
    return collection


def fill(collection, ids):
    collection.upsert([{"id": i, "vector": [i, 1], "payload": {"n": i}} for i in ids]).result


def snapshots_url(collection, shard=None):
    return f"/collections/{collection.name}" + (f"/shards/{shard}" if shard is not None else "") + "/snapshots"


def snapshots_root(snapshot_server):
    return snapshot_server.directory / "snapshots"


def all_points(collection):
    return {r["id"]: (r["vector"], r["payload"]) for r in collection.scroll_all(with_vector=True, with_payload=True)}


def create_snapshot(rest, path):
    snapshot = rest.post(path).result
    assert set(snapshot) == {"name", "creation_time", "size", "checksum"}
    assert re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d", snapshot["creation_time"])
    return snapshot


def test_create_list_and_delete(snapshot_server, rest, populated):
    path = snapshots_url(populated)
    assert rest.get(path).result == []
    snapshot = create_snapshot(rest, path)
    assert re.fullmatch(populated.name + r"-\d+-\d{4}(-\d\d){5}\.snapshot", snapshot["name"])
    stored = snapshots_root(snapshot_server) / populated.name / snapshot["name"]
    content = stored.read_bytes()
    assert len(content) == snapshot["size"]
    assert hashlib.sha256(content).hexdigest() == snapshot["checksum"] == Path(f"{stored}.checksum").read_text()
    assert rest.get(path).result == [snapshot]
    second = create_snapshot(rest, path)
    assert second["name"] != snapshot["name"]
    assert [s["name"] for s in rest.get(path).result] == sorted([snapshot["name"], second["name"]])
    assert rest.delete(f"{path}/{second['name']}").result is True
    assert rest.get(path).result == [snapshot]
    assert sorted(p.name for p in stored.parent.iterdir()) == [snapshot["name"], snapshot["name"] + ".checksum"]
    rest.delete(f"{path}/{second['name']}").expect_error(404, second["name"])


@pytest.mark.smoke
def test_download(rest, populated):
    path = snapshots_url(populated)
    snapshot = create_snapshot(rest, path)
    url = f"{path}/{snapshot['name']}"
    full = rest.get(url)
    assert full.status == 200 and hashlib.sha256(full.body).hexdigest() == snapshot["checksum"]
    assert full.headers["content-type"] == "application/octet-stream"
    assert full.headers["content-disposition"] == f'attachment; filename="{snapshot["name"]}"'
    head = rest.request("HEAD", url)
    assert head.status == 200 and head.body == b"" and int(head.headers["content-length"]) == snapshot["size"]
    # The Range header applies only to GET.
    assert rest.request("HEAD", url, headers={"Range": "bytes=100-199"}).status == 200
    for byte_range, part in (("bytes=100-199", slice(100, 200)), ("bytes=5000-", slice(5000, None)), ("bytes=-77", slice(-77, None))):
        response = rest.get(url, headers={"Range": byte_range})
        assert response.status == 206 and response.body == full.body[part], byte_range
        assert response.headers["content-range"].endswith(f"/{snapshot['size']}")
    assert rest.get(url, headers={"Range": f"bytes={snapshot['size']}-"}).status == 416
    same = rest.get(url, headers={"If-None-Match": full.headers["etag"]})
    assert same.status == 304 and "content-length" not in same.headers
    # With If-Range, a partial response is sent only if the client's validator matches the file.
    for same in (full.headers["etag"], full.headers["last-modified"]):
        response = rest.get(url, headers={"Range": "bytes=100-199", "If-Range": same})
        assert response.status == 206 and response.body == full.body[100:200], same
    for other in ('"another"', "W/" + full.headers["etag"], "Thu, 01 Jan 1970 00:00:00 GMT"):
        response = rest.get(url, headers={"Range": "bytes=100-199", "If-Range": other})
        assert response.status == 200 and response.body == full.body, other
    missing = rest.request("HEAD", f"{path}/absent.snapshot")
    assert missing.status == 404 and missing.body == b""
    missing = rest.get(f"{path}/absent.snapshot")
    assert missing.status == 404 and missing.headers["content-type"].startswith("text/plain")
    for name in ("..%2F..%2Fraft", "%2Fetc%2Fpasswd", snapshot["name"] + ".checksum"):
        assert rest.get(f"{path}/{name}").status == 404, name


@pytest.mark.smoke
def test_recovery_from_a_file(snapshot_server, rest, populated):
    before = all_points(populated)
    snapshot = create_snapshot(rest, snapshots_url(populated))
    populated.delete(points=list(range(30)))
    fill(populated, range(100, 110))
    location = f"file://{snapshots_root(snapshot_server) / populated.name / snapshot['name']}"
    body = {"location": location, "checksum": snapshot["checksum"].upper(), "priority": "snapshot"}
    assert rest.put(f"{snapshots_url(populated)}/recover", body).result is True
    assert all_points(populated) == before
    fill(populated, [1000])
    assert populated.count().result == {"count": 41}
    assert populated.info().result["payload_schema"]["n"]["points"] == 41


def test_recovery_creates_a_missing_collection(snapshot_server, rest, populated):
    before = all_points(populated)
    info = populated.info().result
    snapshot = create_snapshot(rest, snapshots_url(populated))
    location = f"file://localhost{snapshots_root(snapshot_server) / populated.name / snapshot['name']}"
    other = rest.collection(populated.name + "-other")
    assert rest.put(f"{snapshots_url(other)}/recover", {"location": location}).result is True
    assert all_points(other) == before
    assert other.info().result["config"] == info["config"]
    assert set(other.info().result["payload_schema"]) == {"n"}
    other.drop()


@pytest.mark.smoke
def test_upload(snapshot_server, rest, populated):
    before = all_points(populated)
    snapshot = create_snapshot(rest, snapshots_url(populated))
    content = rest.get(f"{snapshots_url(populated)}/{snapshot['name']}").body
    populated.delete(points=list(range(30)))
    url = f"{snapshots_url(populated)}/upload"
    bad = upload(rest, url, content, checksum="0" * 64)
    bad.expect_error(400, f"Checksum mismatch: expected {snapshot['checksum']}, actual {'0' * 64}")
    assert populated.count().result == {"count": 10}
    assert upload(rest, url, content, checksum=snapshot["checksum"], priority="no_sync").result is True
    assert all_points(populated) == before
    assert upload(rest, url, content, name="../../evil.snapshot").result is True
    assert "evil.snapshot" in [s["name"] for s in rest.get(snapshots_url(populated)).result]
    known = {s["name"] for s in rest.get(snapshots_url(populated)).result}
    for name in ("evil.checksum", ".hidden.snapshot", "x" * 240 + ".snapshot"):
        assert upload(rest, url, content, name=name).result is True
        (new,) = {s["name"] for s in rest.get(snapshots_url(populated)).result} - known
        assert re.fullmatch(r"[0-9a-f]{16}\.snapshot", new), name
        known.add(new)
    (snapshots_root(snapshot_server) / populated.name / "evil.snapshot.checksum").write_bytes(b"a" * 64 + b" " * 300)
    assert [s.get("checksum") for s in rest.get(snapshots_url(populated)).result if s["name"] == "evil.snapshot"] == [None]
    rest.post(url, {"a": 1}).expect_error(400, "multipart")
    upload(rest, url, content, field="other").expect_error(400, "`snapshot` is required")
    assert all_points(populated) == before


def test_upload_parameters_are_validated_before_the_body_is_read(snapshot_server, populated):
    shard = f"/collections/{populated.name}/shards/x/snapshots"
    for url, status, text in (
        (f"{snapshots_url(populated)}/upload?priority=best", 400, "unknown variant `best`"),
        (f"{snapshots_url(populated)}/upload?checksum=abc", 422, "invalid SHA-256"),
        (f"{snapshots_url(populated)}/upload?wait=perhaps", 400, "wait"),
        (f"{shard}/upload", 400, "can not parse `x`"),
    ):
        connection = http.client.HTTPConnection("127.0.0.1", snapshot_server.http_port, timeout=20)
        connection.putrequest("POST", url)
        connection.putheader("Content-Type", "multipart/form-data; boundary=sep")
        connection.putheader("Content-Length", str(1 << 40))
        connection.endheaders()
        response = connection.getresponse()
        assert response.status == status and text in response.read().decode(), url
        connection.close()


def test_corrupt_snapshots_change_nothing(snapshot_server, rest, populated):
    before = all_points(populated)
    snapshot = create_snapshot(rest, snapshots_url(populated))
    stored = snapshots_root(snapshot_server) / populated.name / snapshot["name"]
    content = stored.read_bytes()
    fill(populated, [50])
    current = all_points(populated)
    assert current != before
    url = f"{snapshots_url(populated)}/recover"
    location = {"location": f"file://{stored}"}
    rest.put(url, {**location, "checksum": "1" * 64}).expect_error(400, f"Snapshot checksum mismatch: expected {'1' * 64}, got")
    second_shard = content.index(b"1/snapshot-list")
    for offset in (0, 1000, len(content) // 3, second_shard, second_shard + 512, len(content) - 2000):
        stored.write_bytes(content[:offset])
        assert rest.put(url, location).status == 400, offset
    for word in (b"SSTables", b"\x57\xfb\x80\x8b\x24\x75\x47\xdb", b"MANIFEST-"):  # markers in the table files, their footer and the manifest
        offset = content.rindex(word) if word in content else len(content) // 2
        stored.write_bytes(content[:offset] + bytes([content[offset] ^ 1]) + content[offset + 1:])
        assert rest.put(url, location).status == 400, word
    assert all_points(populated) == current
    stored.write_bytes(b"no tar at all")
    rest.put(url, location).expect_error(400, "not a readable archive")


def test_invalid_locations_are_rejected(snapshot_server, rest, populated):
    url = f"{snapshots_url(populated)}/recover"
    for location, status, text in [
            ("/tmp/x", 400, "relative URL without a base"), ("ftp://x/y", 400, "scheme ftp is not supported"),
            ("file:///etc/passwd", 403, "Snapshot file path must be inside the snapshots directory"),
            (f"file://{snapshots_root(snapshot_server)}/../storage/x", 403, "must be inside"),
            ("file://host/x", 400, "must be absolute or on localhost"),
            (f"file://{snapshots_root(snapshot_server)}/absent", 400, "does not exist"), ("http://127.0.0.1:1/x", 400, "Failed to download")]:
        rest.put(url, {"location": location}).expect_error(status, text)
    rest.put(url, {}).expect_error(400, "location")
    rest.put(url, {"location": "file:///x", "checksum": "xyz"}).expect_error(422, "checksum")
    rest.put(url, {"location": "file:///x", "priority": "first"}).expect_error(400, "no_sync")
    rest.post("/collections/absent/snapshots").expect_error(404, "absent")
    rest.get("/collections/absent/snapshots").expect_error(404, "absent")
    response = rest.put(url, {"location": "file:///etc/passwd"}, wait=False)
    assert response.status == 202 and response.json["status"] == "accepted" and "result" not in response.json


def test_recovery_from_a_url(snapshot_server, rest, populated):
    before = all_points(populated)
    snapshot = create_snapshot(rest, snapshots_url(populated))
    content = (snapshots_root(snapshot_server) / populated.name / snapshot["name"]).read_bytes()
    keys = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            keys.append(self.headers.get("api-key"))
            found = self.path == "/good"
            self.send_response(200 if found else 404)
            self.send_header("Content-Length", str(len(content) if found else 0))
            self.end_headers()
            self.wfile.write(content if found else b"")

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        base = f"http://127.0.0.1:{server.server_address[1]}"
        populated.delete(points=[1, 2, 3])
        url = f"{snapshots_url(populated)}/recover"
        rest.put(url, {"location": f"{base}/absent"}).expect_error(400, "status - 404")
        assert populated.count().result == {"count": 37}
        assert rest.put(url, {"location": f"{base}/good", "api_key": "secret"}).result is True
        assert all_points(populated) == before and keys == [None, "secret"]
        server.shutdown()


def test_shutdown_does_not_wait_for_a_recovery(new_server):
    server = new_server().start()
    started, done = threading.Event(), threading.Event()

    class Stalling(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Length", "1000000")
            self.end_headers()
            started.set()
            done.wait(60)

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Stalling) as source:
        threading.Thread(target=source.serve_forever, daemon=True).start()
        body = {"location": f"http://127.0.0.1:{source.server_address[1]}/x"}
        responses = []
        client = threading.Thread(target=lambda: responses.append(server.client.put("/collections/c/snapshots/recover", body)))
        client.start()
        assert started.wait(20)
        server.request_stop()
        # This is less than half of the grace period for other requests.
        assert server.wait_exit(12) == 0
        client.join()
        responses[0].expect_error(503, "stopping")
        done.set()
        source.shutdown()


def test_incompatible_collections_are_rejected(snapshot_server, rest, populated, new_collection):
    snapshot = create_snapshot(rest, snapshots_url(populated))
    location = {"location": f"file://{snapshots_root(snapshot_server) / populated.name / snapshot['name']}"}
    for other in (new_collection(size=3, shard_number=2), new_collection(size=2, shard_number=1),
                  new_collection(size=2, shard_number=2, distance="Euclid")):
        rest.put(f"{snapshots_url(other)}/recover", location).expect_error(400, "Snapshot is not compatible with existing collection")
        assert other.count().result == {"count": 0}


@pytest.mark.smoke
def test_shard_snapshots(snapshot_server, rest, populated):
    before = all_points(populated)
    path = snapshots_url(populated, 1)
    snapshot = create_snapshot(rest, path)
    assert re.fullmatch(populated.name + r"-shard-1-\d{4}(-\d\d){5}\.snapshot", snapshot["name"])
    assert (snapshots_root(snapshot_server) / populated.name / "shards" / "1" / snapshot["name"]).is_file()
    assert rest.get(path).result == [snapshot] and rest.get(snapshots_url(populated, 0)).result == []
    populated.delete(points=list(range(40)))
    assert rest.put(f"{path}/recover", {"location": snapshot["name"], "checksum": snapshot["checksum"]}).result is True
    part = all_points(populated)
    assert 0 < len(part) < 40 and all(before[i] == point for i, point in part.items())
    content = rest.get(f"{path}/{snapshot['name']}").body
    populated.delete(points=list(range(40)))
    assert upload(rest, f"{path}/upload", content).result is None
    assert all_points(populated) == part
    upload(rest, f"{snapshots_url(populated, 0)}/upload", content).expect_error(400, "the archive is of shard 1, not of shard 0")
    assert all_points(populated) == part
    rest.put(f"{path}/recover", {"location": f"file://{snapshots_root(snapshot_server)}/x"}).expect_error(400, "not supported")
    rest.put(f"{path}/recover", {"location": "absent"}).expect_error(404, "absent")
    rest.post(snapshots_url(populated, 7)).expect_error(404, "7")
    rest.post(snapshots_url(populated, "x")).expect_error(400, "`x`")
    assert rest.delete(f"{path}/{snapshot['name']}").result is True


def test_streamed_shard_snapshot_leaves_no_files(snapshot_server, rest, populated):
    before = all_points(populated)
    path = f"{populated.path}/shards/1/snapshot"
    files = sorted(snapshots_root(snapshot_server).rglob("*.snapshot"))
    response = rest.get(path)
    assert response.status == 200 and response.headers["content-type"] == "application/octet-stream"
    assert re.fullmatch(rf'attachment; filename="{populated.name}-shard-1-.*\.snapshot"', response.headers["content-disposition"])
    with tarfile.open(fileobj=io.BytesIO(response.body)) as archive:
        assert "snapshot-list" in archive.getnames()
    # A client that disconnects without reading must not leave files behind either.
    connection = http.client.HTTPConnection(snapshot_server.host, snapshot_server.http_port)
    connection.request("GET", path)
    connection.close()
    populated.delete(points=list(range(40)))
    # Snapshot operations run one at a time, so the abandoned snapshot is complete when this upload returns.
    assert upload(rest, f"{snapshots_url(populated, 1)}/upload", response.body).result is None
    assert rest.get(snapshots_url(populated, 1)).result == []
    assert sorted(snapshots_root(snapshot_server).rglob("*.snapshot")) == files
    wait_until(lambda: not list((snapshots_root(snapshot_server) / "work:tmp").iterdir()), "the temporary files are deleted")
    restored = all_points(populated)
    assert restored and restored.items() <= before.items()
    for shard, status in ((7, 404), ("x", 400)):
        missing = rest.get(f"{populated.path}/shards/{shard}/snapshot")
        assert missing.status == status and missing.headers["content-type"].startswith("text/plain")


def test_official_client(snapshot_server, populated):
    before = all_points(populated)
    client = QdrantClient(url=snapshot_server.url, timeout=60)
    created = client.create_snapshot(populated.name)
    assert [s.name for s in client.list_snapshots(populated.name)] == [created.name]
    populated.delete(points=[1, 2, 3])
    location = f"file://{snapshots_root(snapshot_server) / populated.name / created.name}"
    assert client.recover_snapshot(populated.name, location, checksum=created.checksum) is True
    assert all_points(populated) == before
    shard = client.create_shard_snapshot(populated.name, 0)
    assert [s.name for s in client.list_shard_snapshots(populated.name, 0)] == [shard.name]
    assert client.recover_shard_snapshot(populated.name, 0, shard.name) is True
    assert client.delete_shard_snapshot(populated.name, 0, shard.name) is True
    assert client.delete_snapshot(populated.name, created.name) is True
    full = client.create_full_snapshot()
    assert [s.name for s in client.list_full_snapshots()] == [full.name]
    assert client.delete_full_snapshot(full.name) is True
    assert all_points(populated) == before
    client.close()


def test_snapshots_during_writes_are_consistent_and_recovery_survives_a_crash(new_server):
    server = new_server().start()
    rest = server.client
    collection = rest.collection("c")
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}}).result is True
    written = []

    def write():
        for i in range(400):
            fill(collection, [i])
            written.append(i)
    writer = threading.Thread(target=write)
    writer.start()
    snapshots = [create_snapshot(rest, snapshots_url(collection)) for _ in range(3)]
    writer.join()
    assert len(written) == 400
    sizes = []
    for snapshot in snapshots:
        location = f"file://{snapshots_root(server) / 'c' / snapshot['name']}"
        assert rest.put(f"{snapshots_url(collection)}/recover", {"location": location}).result is True
        ids = sorted(all_points(collection))
        assert ids == list(range(len(ids)))
        sizes.append(len(ids))
    assert sizes == sorted(sizes)
    fill(collection, [5000])
    server.kill()
    server.start()
    assert sorted(all_points(server.client.collection("c"))) == [*range(sizes[-1]), 5000]


def test_restore_at_startup(snapshot_server, rest, populated, new_server):
    before = all_points(populated)
    snapshot = create_snapshot(rest, snapshots_url(populated))
    stored = str(snapshots_root(snapshot_server) / populated.name / snapshot["name"])
    alias = {"create_alias": {"collection_name": populated.name, "alias_name": "nick"}}
    assert rest.post("/collections/aliases", {"actions": [alias]}).result is True
    full = snapshots_root(snapshot_server) / create_snapshot(rest, "/snapshots")["name"]
    server = new_server(arguments=["--snapshot", f"{stored}:copy"]).start()
    copy = server.client.collection("copy")
    assert all_points(copy) == before
    fill(copy, [99])
    assert server.stop() == 0
    with pytest.raises(StartFailed, match="Collection copy already exists. Use --force-snapshot to overwrite it.") as failed:
        server.start()
    assert failed.value.exit_code == 101
    server.arguments.append("--force-snapshot")
    assert all_points(server.start().client.collection("copy")) == before
    assert server.stop() == 0
    server.arguments = ["--storage-snapshot", str(full)]
    server.start()
    assert all_points(server.client.collection("nick")) == all_points(server.client.collection(populated.name)) == before
    assert server.stop() == 0
    server.arguments = ["--snapshot", "/absent:name"]
    with pytest.raises(StartFailed, match="does not exist") as failed:
        server.start()
    assert failed.value.exit_code == 101


def test_non_ascii_names_are_restored(new_server):
    server = new_server().start()
    book = server.client.collection("b%C3%BCcher")
    assert book.create({"vectors": {"size": 2, "distance": "Dot"}}).result is True
    fill(book, range(5))
    before = all_points(book)
    full = snapshots_root(server) / create_snapshot(server.client, "/snapshots")["name"]
    assert book.drop().result is True
    assert server.stop() == 0
    server.arguments = ["--storage-snapshot", str(full)]
    assert all_points(server.start().client.collection("b%C3%BCcher")) == before


def without_shard(archive, target, shard):
    """Copies a collection snapshot without one shard, as a peer that does not hold that shard would create it."""
    with tarfile.open(archive) as full, tarfile.open(target, "w", format=tarfile.USTAR_FORMAT) as partial:
        for member in full:
            content = full.extractfile(member).read() if member.isfile() else b""
            if member.name == "shards.json":
                shards = json.loads(content)["shards"]
                content = json.dumps({"shards": [s for s in shards if s != shard]}).encode()
                member.size = len(content)
            if not member.name.startswith(f"{shard}/"):
                partial.addfile(member, io.BytesIO(content))
    return target


def test_failed_restore_at_startup_deletes_nothing(snapshot_server, rest, populated, new_server, tmp_path):
    stored = snapshots_root(snapshot_server) / populated.name / create_snapshot(rest, snapshots_url(populated))["name"]
    content = stored.read_bytes()
    corrupt, truncated = tmp_path / "damaged.snapshot", tmp_path / "cut.snapshot"
    offset = content.rindex(b"MANIFEST-")
    corrupt.write_bytes(content[:offset] + bytes([content[offset] ^ 1]) + content[offset + 1:])
    truncated.write_bytes(content[:len(content) // 2])
    partial = without_shard(stored, tmp_path / "partial.snapshot", 1)
    server = new_server(arguments=["--snapshot", f"{stored}:copy"]).start()
    copy = server.client.collection("copy")
    fill(copy, [99])
    current = all_points(copy)
    alias = {"create_alias": {"collection_name": "copy", "alias_name": "nick"}}
    assert server.client.post("/collections/aliases", {"actions": [alias]}).result is True
    assert server.stop() == 0
    for arguments, message in (
            ([f"{stored}:nick"], "nick is an alias of collection copy"),
            ([f"{stored}:nick", "--force-snapshot"], "nick is an alias of collection copy"),
            ([f"{corrupt}:copy", "--force-snapshot"], "corrupt|archive"),
            ([f"{truncated}:copy", "--force-snapshot"], "corrupt|archive"),
            ([f"{partial}:copy", "--force-snapshot"], "holds 1 of 2 shards"),
            ([f"{stored}:copy", "--snapshot", f"{corrupt}:other", "--force-snapshot"], "corrupt|archive")):
        server.arguments = ["--snapshot", *arguments]
        with pytest.raises(StartFailed, match=message):
            server.start()
    server.arguments = []
    server.start()
    assert all_points(server.client.collection("nick")) == all_points(server.client.collection("copy")) == current
    assert [c["name"] for c in server.client.get("/collections").result["collections"]] == ["copy"]
    assert server.stop() == 0


def test_url_recovery_can_be_disabled(new_server):
    server = new_server(settings={"QDRANT__SERVICE__ENABLE_SNAPSHOT_URL_RECOVERY": "false"}).start()
    server.client.put("/collections/c/snapshots/recover", {"location": "http://127.0.0.1:1/x"}).expect_error(
        403, "Snapshot recovery from remote URLs is disabled in the configuration")


def test_full_snapshot_is_consistent_while_collections_are_created_and_deleted(new_server):
    server = new_server().start()
    rest = server.client
    for i in range(8):
        rest.collection(f"stay{i}").create({"vectors": {"size": 2, "distance": "Dot"}}).result
    done = threading.Event()

    def churn():
        for number in itertools.count():
            if done.is_set():
                return
            rest.collection(f"go{number % 5}").create({"vectors": {"size": 2, "distance": "Dot"}})
            rest.collection(f"go{(number + 2) % 5}").drop()

    thread = threading.Thread(target=churn)
    thread.start()
    try:
        for _ in range(6):
            name = rest.post("/snapshots").result["name"]
            with tarfile.open(server.directory / "snapshots" / name) as archive:
                mapping = json.load(archive.extractfile("config.json"))["collections_mapping"]
                assert {f"stay{i}" for i in range(8)} <= set(mapping)
                assert set(mapping.values()) | {"config.json"} == set(archive.getnames())
    finally:
        done.set()
        thread.join()
