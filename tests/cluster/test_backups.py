# SPDX-License-Identifier: Apache-2.0
"""Cluster backups: a consistent cut of all collections is written to a directory or a bucket and restored into a cluster of any size."""

import hashlib
import itertools
import json
import random
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from support.object_store import ObjectStore
from support.server_process import ServerProcess
from support.waiting import wait_until

WRITERS = 4


@pytest.fixture
def object_store(tmp_path: Path) -> Iterator[ObjectStore]:
    store = ObjectStore(tmp_path)
    yield store
    store.stop()


def create(peer, name: str, factor: int) -> None:
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 2, "replication_factor": factor}
    assert peer.client.put(f"/collections/{name}", body).result is True


def ids(peer, name: str) -> set[int]:
    return {record["id"] for record in peer.client.collection(name).scroll_all()}


def point(number: int) -> dict:
    return {"id": number, "vector": [1, number], "payload": {"n": number}}


def wait_finished(peer, name: str) -> dict:
    """Waits for the running operation on a backup to finish, and returns the backup."""
    def ended():
        backup = peer.client.get(f"/backups/{name}").result
        return backup if backup["work"]["state"] != "running" else None
    return wait_until(ended, f"the work on backup {name} ends", seconds=60, poll=0.2)


def back_up(peer) -> dict:
    return wait_finished(peer, peer.client.post("/backups").result["name"])


class PairWriters:
    """Clients that write each id to one collection and, once that is acknowledged, to the other. Even ids go to `a` first."""

    def __init__(self, peers) -> None:
        self._stop_event = threading.Event()
        self.written: list[int] = []  # ids acknowledged in both collections
        self._failures: list[str] = []
        self._threads = [threading.Thread(target=self._write, args=(peer, place)) for place, peer in zip(range(WRITERS), itertools.cycle(peers))]
        for thread in self._threads:
            thread.start()

    def _write(self, peer, place: int) -> None:
        for number in itertools.count(place, WRITERS):
            for name in ("a", "b") if number % 2 == 0 else ("b", "a"):
                response = peer.client.collection(name).upsert([point(number)])
                if response.status != 200:
                    self._failures.append(str(response))
                    return
            self.written.append(number)
            if self._stop_event.is_set():
                return

    def end(self) -> None:
        self._stop_event.set()
        for thread in self._threads:
            thread.join()
        assert not self._failures, self._failures[0]


def check_consistent_cut(peer, before: set[int]) -> set[int]:
    """Asserts a consistent cut: it has all earlier acknowledged writes, and no second write without its first. Returns the ids in `a`."""
    a, b = ids(peer, "a"), ids(peer, "b")
    assert before <= a & b
    assert not [number for number in a ^ b if number in (b if number % 2 == 0 else a)]
    return a


def restore(peer, backup: str, **how) -> None:
    assert peer.client.post(f"/backups/{backup}/restore", how).result["work"]["kind"] == "restore"
    work = wait_finished(peer, backup)["work"]
    assert work["state"] == "done", work


def test_backup_of_three_peers_to_s3_restores_into_other_cluster_sizes(new_cluster, new_peer, object_store, print_result) -> None:
    settings = object_store.settings("here")
    cluster = new_cluster(3, settings=settings)
    for name in ("a", "b"):
        create(cluster[0], name, factor=2)
    assert cluster[0].client.put("/collections/a/index", {"field_name": "n", "field_schema": "integer"}, wait=True).status == 200
    alias = {"actions": [{"create_alias": {"collection_name": "a", "alias_name": "first"}}]}
    assert cluster[0].client.post("/collections/aliases", alias).result is True
    writers = PairWriters(cluster)
    backups = []
    for peer in cluster.peers[1:]:
        count = len(writers.written) + 20
        wait_until(lambda count=count: len(writers.written) >= count, "clients write")
        before = set(writers.written)
        backups.append((peer.client.post("/backups", wait=True).result, before))
    writers.end()
    print_result(f"writes were paused for {[backup['write_pause_ms'] for backup, _ in backups]} ms")
    names = [backup["name"] for backup, _ in backups]
    wait_finished(cluster[1], names[-1])  # Another peer coordinated it.
    listed = cluster[1].client.get("/backups").result["backups"]
    assert [backup["name"] for backup in listed] == names[::-1]
    assert {backup["state"] for backup in listed} == {"complete"}

    standalone = new_peer(kind=ServerProcess, settings=settings).start()
    for backup, before in backups:
        restore(standalone, backup["name"], overwrite=True)
        numbers = check_consistent_cut(standalone, before)
        assert ids(standalone, "first") == numbers
    assert standalone.client.get("/collections/a").result["payload_schema"]["n"]["data_type"] == "integer"
    restore(standalone, names[0], collections=["a"], rename={"a": "c"})
    assert ids(standalone, "c") <= numbers
    standalone.client.post(f"/backups/{names[0]}/restore").expect_error(409, "already exists")
    standalone.client.post(f"/backups/{names[0]}/restore", {"collection": ["a"]}).expect_error(400, "unknown field `collection`")
    standalone.client.post("/backups/2026/restore").expect_error(404, "there is no backup 2026")

    pair = new_cluster(2, settings=settings)
    restore(pair[1], names[-1])
    assert check_consistent_cut(pair[0], backups[-1][1]) == check_consistent_cut(pair[1], backups[-1][1]) == numbers
    pair[0].client.collection("a").upsert([point(10**6)]).result
    assert 10**6 in ids(pair[1], "a")


def parts(target: Path) -> set[Path]:
    return {path for path in (target / "objects").rglob("*") if path.is_file()}


def test_directory_target_keeps_referenced_parts_and_detects_corruption(new_server, tmp_path: Path) -> None:
    target = tmp_path / "target"
    server = new_server(settings={"QDRANT__BACKUPS__FOLDER": str(target), "QDRANT__BACKUPS__KEEP": "2"}).start()
    server.client.get("/backups/2026").expect_error(404, "there is no backup 2026")
    create(server, "a", factor=1)
    noise = random.Random(1)
    for start in range(0, 20_000, 2000):
        numbers = range(start, start + 2000)
        server.client.collection("a").upsert([{**point(number), "payload": {"text": noise.randbytes(100).hex()}} for number in numbers]).result
    first = back_up(server)
    assert first["size"] > 2_000_000 and first["new_bytes"] > 0.9 * first["size"]
    server.client.collection("a").upsert([point(10**6)]).result
    second = back_up(server)
    assert second["new_bytes"] < first["new_bytes"] // 10
    path = f"/backups/{second['name']}"
    assert server.client.post(f"{path}/verify", wait=True).result["verified"]["intact"] is True

    largest = max(parts(target), key=lambda part: part.stat().st_size)
    original = largest.read_bytes()
    largest.write_bytes(bytes([original[0] ^ 1]) + original[1:])
    verified = server.client.post(f"{path}/verify", wait=True).result["verified"]
    assert verified["intact"] is False and verified["damaged_parts"] == 1
    server.client.post(f"{path}/restore", {"rename": {"a": "b"}}, wait=True).expect_error(500, "corrupt")
    assert server.client.get("/collections/b/exists").result["exists"] is False
    # The next backup uploads the part again, which also repairs the earlier backups.
    third = back_up(server)
    assert largest.read_bytes() == original
    assert server.client.post(f"{path}/verify", wait=True).result["verified"]["intact"] is True

    assert [backup["name"] for backup in server.client.get("/backups").result["backups"]] == [third["name"], second["name"]]
    # Nothing was written since the second backup, so the third references the same parts.
    left = parts(target)
    assert server.client.delete(f"/backups/{second['name']}").result is True
    assert parts(target) == left
    assert server.client.delete(f"/backups/{third['name']}").result is True
    assert not parts(target)


def test_backups_survive_a_peer_being_killed(new_cluster, tmp_path: Path) -> None:
    cluster = new_cluster(3, settings={"QDRANT__BACKUPS__FOLDER": str(tmp_path / "target")})
    create(cluster[0], "a", factor=2)
    cluster[0].client.collection("a").upsert([point(number) for number in range(500)]).result
    earlier = back_up(cluster[0])["name"]
    killer = threading.Thread(target=cluster[1].kill)
    killer.start()
    without_one = back_up(cluster[0])
    killer.join()
    assert without_one["state"] == "complete", without_one
    # Kill the coordinator. Another peer notices that and can start a new backup.
    cluster[1].start()
    assert cluster[0].client.post("/backups").result["state"] == "running"
    cluster[0].kill()

    def last():
        response = cluster[2].client.post("/backups", wait=True)
        return response.result["name"] if response.status == 200 else None
    for name in (earlier, without_one["name"], wait_until(last, "another peer coordinates a backup", seconds=60)):
        assert cluster[2].client.post(f"/backups/{name}/verify", wait=True).result["verified"]["intact"] is True


@pytest.mark.parametrize("change", ["deleted before", "added during", "deleted during", "replaced during"])
def test_backup_restores_the_vectors_of_its_recorded_configuration(new_cluster, tmp_path: Path, change: str) -> None:
    peer = new_cluster(2, settings={"QDRANT__BACKUPS__FOLDER": str(tmp_path / "target")})[0]
    dense = {"size": 2, "distance": "Dot"}
    assert peer.client.put("/collections/a", {"vectors": {"kept": dense, "extra": dense}, "shard_number": 2}).result is True
    vectors = {"kept": [1, 2], "extra": [3, 4]}
    assert peer.client.collection("a").upsert([{"id": number, "vector": vectors} for number in range(20)]).result
    if change == "deleted before":
        assert peer.client.delete("/collections/a/vectors/extra?wait=true").result
    name = back_up(peer)["name"]
    # A change between the shards' checkpoints and the cut shows only in the manifest, so it is made there.
    path = tmp_path / "target" / "backups" / name
    manifest = json.loads(path.read_text().split("\n", 1)[1])
    config = manifest["collections"][0]["head"]["config"]
    if change == "added during":
        config["params"]["sparse_vectors"] = {"added": {}}
        config["vector_lives"] = {"changes": 1, "born": {"added": 1}}
    elif change == "deleted during":
        del config["params"]["vectors"]["extra"]
        config["vector_lives"] = {"changes": 1, "born": {}}
    elif change == "replaced during":
        config["vector_lives"] = {"changes": 2, "born": {"extra": 2}}
    text = json.dumps(manifest)
    path.write_text(f"{hashlib.sha256(text.encode()).hexdigest()}\n{text}\n")

    restore(peer, name, rename={"a": "b"})
    expected = vectors if change == "added during" else {"kept": vectors["kept"]}
    records = peer.client.post("/collections/b/points/scroll", {"limit": 100, "with_vector": True}).result["points"]
    assert [record["vector"] for record in records] == [expected] * 20
