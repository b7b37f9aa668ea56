# SPDX-License-Identifier: Apache-2.0
"""On a full disk, writes fail with a clear error, reads continue and no acknowledged write is lost. Freeing space is enough to recover."""

import re

import pytest

from support.file_systems import Filler, ext4, free_bytes, make_ext4_image, tmpfs
from support.server_process import StartFailed
from support.waiting import wait_until

MIB = 1 << 20
DISK_FULL_MESSAGE = re.compile(r"no space left|disk (is )?full|insufficient storage|not enough (disk )?space", re.IGNORECASE)
# The disk space guard keeps twice the WAL capacity free for the last records.
SETTINGS = {"QDRANT__STORAGE__WAL__WAL_CAPACITY_MB": "8"}


# Tests request this fixture before `new_server`, so that servers are killed before it is unmounted.
@pytest.fixture(params=["tmpfs", "ext4"])
def small_disk(request, tmp_path):
    if request.param == "tmpfs":
        with tmpfs(tmp_path / "disk", 224) as directory:
            yield directory
    else:
        make_ext4_image(tmp_path / "disk.img", 256)
        with ext4(tmp_path / "disk", tmp_path / "disk.img") as directory:
            yield directory


class Uploads:
    """Writes 8 KiB points, each once, and records which were acknowledged."""

    def __init__(self, collection):
        self.collection = collection
        self.acknowledged = set()
        self.open = set()
        self._next = 0

    def once(self, number=16):
        """Sends one upsert and returns its response."""
        ids = range(self._next, self._next + number)
        self._next += number
        points = [{"id": i, "vector": [float(i % 1000), 1, 2, 3], "payload": {"n": i, "text": f"{i:08d}" * 1024}} for i in ids]
        response = self.collection.upsert(points)
        (self.acknowledged if response.status == 200 else self.open).update(ids)
        return response

    def until_rejected(self, most=4000):
        for _ in range(most):
            response = self.once()
            if response.status != 200:
                return response
        raise AssertionError("the disk did not fill up")

    def check(self):
        """Asserts that every acknowledged point is intact and that no point exists that was never sent."""
        found = {}
        for record in self.collection.scroll_all(page=200, with_payload=True, with_vector=True):
            found[record["id"]] = record
        missing = self.acknowledged - set(found)
        assert not missing, f"{len(missing)} acknowledged points are lost, such as {sorted(missing)[:5]}"
        assert set(found) <= self.acknowledged | self.open
        for point, record in found.items():
            assert record["vector"] == [float(point % 1000), 1.0, 2.0, 3.0]
            assert record["payload"] == {"n": point, "text": f"{point:08d}" * 1024}
        assert self.collection.count().result["count"] == len(found)
        self.acknowledged = set(found)
        self.open = set()


def assert_disk_full_error(response):
    assert response.status == 500, str(response)
    assert DISK_FULL_MESSAGE.search(response.error), str(response)


def start(new_server, directory, durability):
    server = new_server(storage=directory / "storage", durability=durability, settings=SETTINGS)
    server.start()
    collection = server.client.collection("full")
    if not collection.client.get(f"{collection.path}/exists").result["exists"]:
        collection.create({"vectors": {"size": 4, "distance": "Dot"}}).result
    return server, collection


@pytest.mark.parametrize("durability", ["disk", "os"])
def test_disk_filled_by_writes_recovers_when_space_is_freed(small_disk, new_server, durability, print_result):
    server, collection = start(new_server, small_disk, durability)
    uploads = Uploads(collection)
    # The ballast takes up space that is freed later.
    ballast = Filler(small_disk)
    ballast.leave(free_bytes(small_disk) - 110 * MIB)
    assert_disk_full_error(uploads.until_rejected())
    print_result(f"rejected after {len(uploads.acknowledged)} points, {free_bytes(small_disk) / MIB:.1f} MiB were free")
    assert len(uploads.acknowledged) > 1000, "writes were rejected while the disk still had space"
    server.assert_running()
    for _ in range(5):
        response = uploads.once(1)
        if response.status != 200:
            assert_disk_full_error(response)
    uploads.check()
    assert collection.query(query=[1, 0, 0, 0], limit=3).result["points"]
    # Deletions still succeed, because space is reserved for them.
    deleted = sorted(uploads.acknowledged)[: len(uploads.acknowledged) // 2]
    collection.delete(points=deleted).result
    uploads.acknowledged -= set(deleted)
    uploads.check()
    left = sorted(uploads.acknowledged)[:16]
    collection.clear_payload(points=left).result
    collection.delete(points=left).result
    uploads.acknowledged -= set(left)
    uploads.check()
    server.assert_running()
    ballast.release()
    wait_until(lambda: uploads.once(1).status == 200, "writes work again without a restart", 30, poll=0.1)
    for _ in range(10):
        uploads.once().result
    uploads.check()
    collection.delete(points=deleted).result
    uploads.acknowledged -= set(deleted)
    uploads.check()
    server.assert_running()
    server.stop()


def test_disk_filled_by_another_program_recovers_without_restart(small_disk, new_server, print_result):
    """Another program takes all free space between writes, and later releases it."""
    server, collection = start(new_server, small_disk, "disk")
    uploads = Uploads(collection)
    for _ in range(20):
        uploads.once().result
    filler = Filler(small_disk)
    for left in (0, 3 * MIB, 0):
        filler.leave(left)
        assert_disk_full_error(uploads.until_rejected(200))
        server.assert_running()
        uploads.check()
        filler.release()
        wait_until(lambda: uploads.once(1).status == 200, "writes work again", 30, poll=0.1)
        for _ in range(10):
            uploads.once().result
        uploads.check()
    server.kill()
    server.start()
    uploads.collection = server.client.collection("full")
    uploads.check()
    print_result(f"{len(uploads.acknowledged)} points acknowledged, 0 lost")


def test_restart_after_kill_on_a_full_disk(small_disk, new_server):
    """Without free space, the server either serves its data or fails to start with a reason. It starts once space is freed."""
    server, collection = start(new_server, small_disk, "disk")
    uploads = Uploads(collection)
    filler = Filler(small_disk)
    for _ in range(20):
        uploads.once().result
    filler.leave(0)
    uploads.until_rejected(200)
    server.kill()
    filler.leave(0)
    try:
        server.start()
    except StartFailed:
        assert DISK_FULL_MESSAGE.search(server.log_text()), f"the log does not give the reason\n{server.log_tail()}"
    else:
        uploads.collection = server.client.collection("full")
        response = uploads.collection.count()
        if response.status == 200:
            uploads.check()
        else:
            assert_disk_full_error(response)
    server.kill()
    filler.release()
    server.start()
    uploads.collection = server.client.collection("full")
    uploads.check()
    uploads.once().result


def test_clean_shutdown_on_a_full_disk(small_disk, new_server, print_result):
    """Space is reserved for deletions and a clean shutdown. New writes succeed once space is freed."""
    server, collection = start(new_server, small_disk, "disk")
    uploads = Uploads(collection)
    ballast = Filler(small_disk)
    ballast.leave(80 * MIB)
    assert_disk_full_error(uploads.until_rejected())
    deleted = sorted(uploads.acknowledged)[8:]
    for begin in range(0, len(deleted), 512):
        collection.delete(points=deleted[begin:begin + 512]).result
    uploads.acknowledged -= set(deleted)
    uploads.check()
    assert server.stop() == 0
    print_result(f"{free_bytes(small_disk) / MIB:.1f} MiB free after the stop")
    server.start()
    uploads.collection = server.client.collection("full")
    uploads.check()
    ballast.release()
    wait_until(lambda: uploads.once(1).status == 200, "writes work again", 30, poll=0.1)
    uploads.check()


def test_server_starts_on_a_full_disk_and_can_drop_a_collection(small_disk, new_server):
    """Another program has taken all free space."""
    server, collection = start(new_server, small_disk, "disk")
    uploads = Uploads(collection)
    for _ in range(20):
        uploads.once().result
    filler = Filler(small_disk)
    filler.leave(0)
    server.stop()
    filler.leave(0)
    server.start()
    server.client.collection("full").drop().result
    filler.release()
    again = server.client.collection("again")
    wait_until(lambda: again.create({"vectors": {"size": 4, "distance": "Dot"}}).status == 200, "a collection can be created", 30, poll=0.1)
    assert server.stop() == 0
