# SPDX-License-Identifier: Apache-2.0
"""Partial shard snapshots contain only the files that another server lacks, so a second server can follow the first."""

import http.server
import io
import tarfile
import threading

import pytest

from support.file_systems import directory_in_memory
from support.server_process import ServerProcess
from support.uploads import upload
from support.waiting import wait_until

SIZE = 64


@pytest.fixture(scope="module")
def pair(tmp_path_factory):
    with directory_in_memory(tmp_path_factory.mktemp("partial")) as memory:
        servers = [ServerProcess(memory / name).start() for name in ("first", "second")]
        yield servers
        for server in servers:
            assert server.stop() == 0, server.log_tail()


@pytest.fixture
def shards(pair, request):
    """The same collection on both servers. Only the one on the first server contains points."""
    name = request.node.name.split("[")[0]
    found = []
    for server in pair:
        collection = server.client.collection(name)
        assert server.client.put(f"/collections/{name}", {"vectors": {"size": SIZE, "distance": "Dot"}}).result is True
        found.append(collection)
    write(found[0], range(3000))
    yield found
    for server in pair:
        server.client.delete(f"/collections/{name}")
        server.assert_running()


def write(collection, ids):
    points = [{"id": i, "vector": [float(i)] + [1.0] * (SIZE - 1), "payload": {"n": i}} for i in ids]
    for begin in range(0, len(points), 500):
        assert collection.upsert(points[begin:begin + 500]).status == 200


def all_points(collection):
    return {r["id"]: (r["vector"], r["payload"]) for r in collection.scroll_all(with_vector=True, with_payload=True)}


def partial(collection, endpoint):
    return f"{collection.path}/shards/0/snapshot/partial/{endpoint}"


def url(server):
    return f"http://{server.host}:{server.http_port}"


def pull(pair, collection):
    return pair[1].client.post(partial(collection, "recover_from"), {"peer_url": url(pair[0])})


@pytest.mark.smoke
def test_second_server_follows_the_first(pair, shards):
    first, second = shards
    assert pull(pair, second).result is True
    assert all_points(second) == all_points(first)
    # Both servers have the same points, so there is nothing to fetch.
    assert pull(pair, second).result is False
    write(first, range(2990, 3010))
    first.delete(points=[5])
    assert pull(pair, second).result is True
    assert all_points(second) == all_points(first) and len(all_points(second)) == 3009
    # Recovery replaces the local state, so a point that was written only to the follower disappears.
    write(second, [9000])
    assert pull(pair, second).result is True
    assert all_points(second) == all_points(first)


def transfer_partial_snapshot(first, second):
    """Transfers a partial snapshot as an external tool would, and returns the response that contained it.

    Retries if the target merged its files after it produced the manifest.
    """
    for _ in range(10):
        manifest = second.client.get(partial(second, "manifest")).result
        response = first.client.post(partial(first, "create"), manifest)
        assert response.status == 200 and response.headers["content-type"] == "application/octet-stream"
        recovered = upload(second.client, partial(second, "recover"), response.body)
        if recovered.status == 200:
            assert recovered.result is True
            return response
        recovered.expect_error(400, "manifest")
    raise AssertionError("the partial snapshot was rejected on every attempt")


def test_only_changed_files_are_sent(pair, shards):
    first, second = shards
    assert pull(pair, second).result is True
    manifest = second.client.get(partial(second, "manifest")).result
    assert all({"segment_id", "segment_version", "file_versions"} == set(segment) for segment in manifest.values())
    same = first.client.post(partial(first, "create"), manifest)
    assert same.status == 304 and same.body == b""
    write(first, [3000])
    response = transfer_partial_snapshot(first, second)
    assert all_points(second) == all_points(first)
    full = first.client.get(f"{first.path}/shards/0/snapshot")
    with tarfile.open(fileobj=io.BytesIO(response.body)) as part, tarfile.open(fileobj=io.BytesIO(full.body)) as all_files:
        assert "snapshot-list" in part.getnames()
        assert set(part.getnames()) < set(all_files.getnames())
    for_empty_manifest = first.client.post(partial(first, "create"), {})
    assert len(response.body) < len(for_empty_manifest.body)


def test_two_servers_follow_each_other(pair, shards, request):
    """Two servers that pull from each other at the same time do not deadlock."""
    first, second = shards
    back = [server.client.collection(f"{second.name}_back") for server in pair]
    for collection in back:
        assert collection.create({"vectors": {"size": SIZE, "distance": "Dot"}}).result is True
        request.addfinalizer(collection.drop)
    write(back[1], range(3000))
    responses = []
    pulls = [threading.Thread(target=lambda target=target, source=source: responses.append(target.client.post(partial(target, "recover_from"), {"peer_url": url(source)})))
             for target, source in ((second, pair[0]), (back[0], pair[1]))]
    for one in pulls:
        one.start()
    for one in pulls:
        one.join(60)
    assert [response.result for response in responses] == [True, True]
    assert all_points(second) == all_points(first) and all_points(back[0]) == all_points(back[1])


def test_recovery_with_wait_false(pair, shards):
    first, second = shards
    response = second.client.post(partial(second, "recover_from"), {"peer_url": url(pair[0])}, wait="false")
    assert response.status == 202 and response.json["status"] == "accepted", str(response)
    wait_until(lambda: '"count":3000' in second.count(exact=True).text, "all points are recovered")


def test_partial_snapshot_for_another_manifest_changes_nothing(pair, shards):
    first, second = shards
    assert pull(pair, second).result is True
    manifest = second.client.get(partial(second, "manifest")).result
    write(first, [3000])
    response = first.client.post(partial(first, "create"), manifest)
    other = pair[1].client.collection(f"{second.name}_other")
    assert other.client.put(other.path, {"vectors": {"size": SIZE, "distance": "Dot"}}).result is True
    write(other, range(3))
    before = all_points(other)
    path = partial(other, "recover")
    upload(other.client, path, response.body).expect_error(400, "manifest")
    upload(other.client, path, response.body, checksum="1" * 64).expect_error(400, "Checksum mismatch")
    upload(other.client, path, b"no archive").expect_error(400, "")
    assert all_points(other) == before
    assert other.client.delete(other.path).result is True


def test_one_recovery_at_a_time(pair, shards):
    second = shards[1]
    request_received, release, responses = threading.Event(), threading.Event(), []

    class Slow(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            request_received.set()
            release.wait(60)
            self.send_response(304)
            self.end_headers()

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Slow) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        source = {"peer_url": f"http://127.0.0.1:{server.server_address[1]}/"}
        waiting = threading.Thread(target=lambda: responses.append(second.client.post(partial(second, "recover_from"), source)))
        waiting.start()
        assert request_received.wait(60)
        busy = pair[1].client.post(partial(second, "recover_from"), source)
        assert busy.status == 503 and busy.json["status"] == "already_in_progress", str(busy)
        release.set()
        waiting.join(60)
        assert responses[0].result is False
        server.shutdown()


def test_invalid_requests_are_rejected(pair, shards):
    first, second = shards
    for server, path, status in ((0, f"{first.path}/shards/7/snapshot/partial/manifest", 404), (0, "/collections/nobody/shards/0/snapshot/partial/manifest", 404)):
        assert pair[server].client.get(path).status == status
    for body in ([], {"store": 1}, {"store": {"segment_id": "store"}}):
        response = first.client.post(partial(first, "create"), body)
        assert response.status == 400 and response.headers["content-type"].startswith("text/plain"), str(response)
    second.client.post(partial(second, "recover_from"), {}).expect_error(400, "peer_url")
    second.client.post(partial(second, "recover_from"), {"peer_url": "ftp://x"}).expect_error(400, "ftp")
    # Nothing listens on this port.
    second.client.post(partial(second, "recover_from"), {"peer_url": "http://127.0.0.1:1"}).expect_error(400, "Failed to download")
