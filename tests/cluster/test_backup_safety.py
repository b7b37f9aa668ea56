# SPDX-License-Identifier: Apache-2.0
"""Backups and restores under faults: nothing is destroyed before its replacement is verified, and failures are reported."""

import os
import re
import shutil
from pathlib import Path

import pytest

from support.command_line import CommandLine
from support.file_systems import tmpfs
from support.server_process import ServerProcess
from support.waiting import wait_until

DIMENSIONS = 16


def target_settings(target: Path, **more: object) -> dict[str, str]:
    return {f"QDRANT__BACKUPS__{name.upper()}": str(value) for name, value in {"folder": target, **more}.items()}


def upsert(server, name: str, numbers: range) -> None:
    assert server.client.collection(name).upsert([{"id": number, "vector": [number] * DIMENSIONS} for number in numbers]).status == 200


def fill(server, name: str, count: int, **options: int) -> None:
    assert server.client.put(f"/collections/{name}", {"vectors": {"size": DIMENSIONS, "distance": "Dot"}, **options}).result is True
    upsert(server, name, range(count))


def count(server, name: str) -> int:
    return server.client.post(f"/collections/{name}/points/count", {"exact": True}).result["count"]


def collections(server) -> list[str]:
    return sorted(one["name"] for one in server.client.get("/collections").result["collections"])


def aliases(server) -> dict[str, str]:
    return {one["alias_name"]: one["collection_name"] for one in server.client.get("/aliases").result["aliases"]}


def set_alias(server, alias: str, collection: str) -> None:
    action = {"create_alias": {"alias_name": alias, "collection_name": collection}}
    assert server.client.post("/collections/aliases", {"actions": [action]}).result is True


def back_up(server, **body: object) -> dict:
    return server.client.post("/backups", body, wait=True).result


def restore(server, backup: dict, **body: object):
    return server.client.post(f"/backups/{backup['name']}/restore", body, wait=True)


def listed(server, state: str = "complete") -> list[str]:
    return [one["name"] for one in server.client.get("/backups").result["backups"] if one["state"] == state]


def gauge(server, name: str) -> float | None:
    found = re.search(rf"^qdrantd_cluster_{name} (\S+)$", server.client.get("/metrics").text, re.MULTILINE)
    return float(found.group(1)) if found else None


def finding_kinds(server) -> set[str]:
    return {finding["kind"] for finding in server.client.get("/cluster/health").result["findings"]}


def collection_directories(server) -> list[Path]:
    return [path for path in (server.storage / "collections").iterdir() if path.is_dir()]


def parts(target: Path) -> list[Path]:
    return [path for path in (target / "objects").glob("??/*") if path.is_file()]


def largest(paths) -> Path:
    return max(paths, key=lambda path: path.stat().st_size)


def flip_bit(path: Path, offset: int) -> None:
    with path.open("r+b") as file:
        byte = os.pread(file.fileno(), 1, offset)[0]
        os.pwrite(file.fileno(), bytes([byte ^ 1]), offset)


def block_writes(target: Path) -> None:
    """Replaces directories with files. Unlike permissions, this blocks writes even for root."""
    for name in ("running", "verified"):
        shutil.rmtree(target / name, ignore_errors=True)
        (target / name).touch()


@pytest.mark.parametrize("pattern", ["vec-*", "*.sst"])
def test_a_corrupt_shard_fails_the_backup_and_the_good_backup_stays(new_server, tmp_path: Path, pattern: str) -> None:
    server = new_server(settings=target_settings(tmp_path / "target", keep=1)).start()
    fill(server, "a", 1500)
    good = back_up(server)
    # The first bytes of a table are a data block, and those of a vector file are vectors.
    for path in (server.storage / "collections").rglob(pattern):
        flip_bit(path, 20)
    failed = server.client.post("/backups", wait=True)
    assert failed.status == 500, str(failed)
    assert listed(server) == [good["name"]]
    assert restore(server, good, overwrite=True).status == 200
    assert count(server, "a") == 1500
    repaired = back_up(server)
    assert listed(server) == [repaired["name"]]


def test_a_corrupt_primary_is_backed_up_from_another_replica(new_cluster, tmp_path: Path) -> None:
    cluster = new_cluster(2, settings=target_settings(tmp_path / "target"))
    fill(cluster[0], "a", 1500, shard_number=1, replication_factor=2)
    back_up(cluster[0])
    # Tables differ between replicas, so the uploaded ones reveal the primary.
    uploaded = {part.read_bytes() for part in parts(tmp_path / "target")}
    (primary,) = (peer for peer in cluster if any(table.read_bytes() in uploaded for table in peer.storage.glob("collections/**/*.sst")))
    flip_bit(largest((primary.storage / "collections").rglob("vec-*")), 30_002)
    backup = back_up(cluster[0])
    assert "backup_replica_corrupt" in primary.log_text()
    assert restore(cluster[0], backup, rename={"a": "b"}).status == 200
    points = cluster[0].client.post("/collections/b/points/scroll", {"limit": 2000, "with_vector": True}).result["points"]
    assert [point["vector"] for point in points] == [[number] * DIMENSIONS for number in range(1500)]


def test_a_corrupt_part_that_a_new_backup_would_reuse_is_uploaded_again(new_server, tmp_path: Path) -> None:
    target = tmp_path / "target"
    server = new_server(settings=target_settings(target, keep=1, verify="false")).start()
    fill(server, "a", 1500)
    assert back_up(server)["verified"] is None
    flip_bit(largest(parts(target)), 100)
    second = back_up(server)
    assert second["verified"]["intact"] is True, "a backup that displaces an older one must be verified"
    assert restore(server, second, overwrite=True).status == 200
    assert count(server, "a") == 1500


def test_a_restore_replaces_everything_or_nothing(new_server, tmp_path: Path) -> None:
    target = tmp_path / "target"
    server = new_server(settings={**target_settings(target), "QDRANT__STORAGE__MAX_COLLECTIONS": "2"}).start()
    fill(server, "big", 1500)
    fill(server, "small", 10)
    set_alias(server, "current", "big")
    backup = back_up(server)
    upsert(server, "small", range(10, 20))
    set_alias(server, "current", "small")
    set_alias(server, "later", "big")

    part = largest(parts(target))
    flip_bit(part, 100)
    restore(server, backup, overwrite=True).expect_error(500, "corrupt")
    assert {name: count(server, name) for name in collections(server)} == {"big": 1500, "small": 20}
    assert aliases(server) == {"current": "small", "later": "big"}
    wait_until(lambda: len(collection_directories(server)) == 2, "the staged files are removed")

    flip_bit(part, 100)
    block_writes(target)
    assert server.client.post(f"/backups/{backup['name']}/verify", wait=True).result["verified"]["intact"] is True
    assert restore(server, backup, overwrite=True).status == 200
    assert server.stop() == 0
    server.start()
    assert {name: count(server, name) for name in collections(server)} == {"big": 1500, "small": 10}
    assert aliases(server) == {"current": "big", "later": "big"}


def test_the_leader_rolls_back_a_restore_whose_coordinator_was_killed(new_cluster, tmp_path: Path) -> None:
    target, stalled = tmp_path / "target", tmp_path / "stalled"
    cluster = new_cluster(3, settings=target_settings(target))
    fill(cluster[0], "a", 300, shard_number=3, replication_factor=3)
    backup = back_up(cluster[0])
    upsert(cluster[0], "a", range(300, 310))
    # Every download of the last peer blocks on a pipe, so the restore cannot finish.
    for part in parts(target):
        pipe = stalled / part.relative_to(target)
        pipe.parent.mkdir(parents=True, exist_ok=True)
        os.mkfifo(pipe)
    coordinator, survivor, slow = cluster.peers
    assert slow.stop() == 0
    slow.settings.update(target_settings(stalled))
    slow.start()
    cluster.wait_formed()
    path = f"/backups/{backup['name']}"
    assert coordinator.client.post(f"{path}/restore", {"overwrite": True}).result["work"]["state"] == "running"
    wait_until(lambda: len(collection_directories(survivor)) == 2, "the staged collection exists")
    assert collections(survivor) == ["a"]
    survivor.client.post(f"{path}/restore", {"overwrite": True}).expect_error(409, "is restoring")

    coordinator.kill()
    wait_until(lambda: len(collection_directories(survivor)) == 1, "the restore is rolled back", seconds=60)
    wait_until(lambda: survivor.client.get(path).result["work"]["state"] != "running", "the end of the restore is recorded")
    work = survivor.client.get(path).result["work"]
    assert (work["kind"], work["state"]) == ("restore", "failed")
    assert count(survivor, "a") == 310


def test_a_replacement_server_keeps_and_restores_the_backups_of_the_lost_one(new_server, tmp_path: Path) -> None:
    target = tmp_path / "target"
    photo = target / "objects" / "photos" / "cat.jpg"
    photo.parent.mkdir(parents=True)
    photo.write_text("of another program")
    lost = new_server(settings=target_settings(target, keep=1)).start()
    fill(lost, "a", 10)
    fill(lost, "b", 10)
    full = back_up(lost)["name"]
    partial = CommandLine(lost, tmp_path).json("backup", "--collection", "a")
    assert partial["partial"] is True and [one["name"] for one in partial["collections"]] == ["a"]
    lost.client.post("/backups", {"collections": ["missing"]}).expect_error(404, "missing")
    lost.kill()

    replacement = new_server(settings=target_settings(target, keep=1)).start()
    back_up(replacement)
    empty = back_up(replacement)["name"]
    backups = replacement.client.get("/backups").result["backups"]
    assert [(one["name"], one["this_cluster"]) for one in backups] == [(empty, True), (partial["name"], False), (full, False)]
    CommandLine(replacement, tmp_path).run("restore")
    assert {name: count(replacement, name) for name in collections(replacement)} == {"a": 10, "b": 10}
    assert photo.exists()


@pytest.mark.parametrize("degraded_writes", [0, 50])
def test_the_survivor_of_two_peers_makes_a_backup(new_cluster, new_peer, tmp_path: Path, degraded_writes: int) -> None:
    settings = target_settings(tmp_path / "target", keep=1)
    cluster = new_cluster(2, settings=settings)
    fill(cluster[0], "a", 50, shard_number=2, replication_factor=2)
    with_quorum = back_up(cluster[0])
    cluster[1].kill()
    if degraded_writes:
        upsert(cluster[0], "a", range(50, 50 + degraded_writes))
    wait_until(lambda: "no_majority" in finding_kinds(cluster[0]), "the survivor notices the loss")
    backup = back_up(cluster[0])
    assert backup["without_quorum"] is True
    assert listed(cluster[0]) == [backup["name"], with_quorum["name"]]
    other = new_peer(kind=ServerProcess, settings=settings).start()
    assert restore(other, backup).status == 200
    assert count(other, "a") == 50 + degraded_writes


def test_every_peer_reports_failing_backups_also_after_a_restart(new_cluster, tmp_path: Path) -> None:
    target = tmp_path / "target"
    cluster = new_cluster(2, settings=target_settings(target))
    fill(cluster[0], "a", 10)
    back_up(cluster[0])
    last_backup = gauge(cluster[0], "last_backup_seconds")
    assert last_backup

    # Another cluster holds the target: the request is rejected, and no backup has failed.
    claim = target / "running" / f"{1:016x}"
    claim.write_text(f'{{"number":1,"peer":1,"name":"","begun":0,"renewed":{int(last_backup)},"done":0,"all":0}}')
    cluster[0].client.post("/backups", wait=True).expect_error(409, "peer 1")
    assert listed(cluster[0], "failed") == []

    block_writes(target)
    for peer in cluster:
        assert peer.client.post("/backups", wait=True).status == 500
    assert cluster[1].stop() == 0
    cluster[1].start()
    cluster.wait_formed()
    for peer in cluster:
        wait_until(lambda peer=peer: gauge(peer, "backup_failures") == 2, "the gauge counts both failures")
        assert gauge(peer, "last_backup_seconds") == last_backup
        assert len(listed(peer, "failed")) == 2
        wait_until(lambda peer=peer: "backup_failed" in finding_kinds(peer), "health reports the failures")

    (target / "running").unlink()
    back_up(cluster[0])
    wait_until(lambda: gauge(cluster[1], "backup_failures") == 0, "a success resets the gauge")
    wait_until(lambda: "backup_failed" not in finding_kinds(cluster[1]), "the finding ends")
    dismissed, kept = listed(cluster[1], "failed")[::-1]
    assert cluster[1].client.delete(f"/backups/{dismissed}").result is True
    assert listed(cluster[1], "failed") == [kept]


def test_a_full_target_allows_restoring_and_deleting(new_server, tmp_path: Path) -> None:
    with tmpfs(tmp_path / "target", 8) as target:
        server = new_server(settings=target_settings(target)).start()
        fill(server, "a", 1500)
        backup = back_up(server)
        with pytest.raises(OSError, match="No space left"):
            (target / "filler").write_bytes(bytes(8 << 20))
        server.client.post("/backups", wait=True).expect_error(507, "No space left")
        assert restore(server, backup, rename={"a": "b"}).status == 200
        assert count(server, "b") == 1500
        assert server.client.delete(f"/backups/{backup['name']}").result is True
        assert parts(target) == []
        assert server.stop() == 0


@pytest.mark.deep
def test_the_survivor_reports_a_killed_backup_and_takes_over_the_schedule(new_cluster, tmp_path: Path) -> None:
    target = tmp_path / "target"
    target.mkdir()
    # The first scheduled backup blocks while it reads the marker of the target.
    marker = target / "qdrantd-backups"
    os.mkfifo(marker)
    cluster = new_cluster(2, settings=target_settings(target, schedule="10s"))
    coordinator, survivor = cluster.peers
    fill(survivor, "a", 50, shard_number=2, replication_factor=2)
    (killed,) = wait_until(lambda: listed(survivor, "running"), "the other peer sees the backup")
    coordinator.kill()
    marker.unlink()
    wait_until(lambda: killed in listed(survivor, "failed"), "the killed backup is shown as failed")
    name = wait_until(lambda: listed(survivor), "the survivor follows the schedule", seconds=60)[0]
    backup = survivor.client.get(f"/backups/{name}").result
    assert (backup["collection_count"], backup["without_quorum"]) == (1, True)
