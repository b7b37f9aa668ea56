# SPDX-License-Identifier: Apache-2.0
"""A disk, or a quota of the file system, that somebody else uses up: no free space tells of it beforehand.

Each peer keeps a reserve for that. What adds data is refused, points can be deleted, and once they have given room back, writes go on.
"""

import contextlib
import os

import pytest

from support.file_systems import btrfs, ext4, make_btrfs_image, make_ext4_image, make_quota
from support.grpc_points import GrpcPoints, client_of
from support.waiting import wait_until

MIB = 1 << 20
DISK_MIB = 1024  # so much that a reserve is taken
SIZE = 1024
POINTS = 10_000


@pytest.fixture(params=["btrfs quota", "ext4"])
def disk(request, tmp_path):
    image = tmp_path / "disk.img"
    if request.param == "ext4":
        make_ext4_image(image, DISK_MIB)
        with ext4(tmp_path / "disk", image) as folder:
            yield folder
        return
    # So much that its metadata have room, too, which it takes in large pieces.
    make_btrfs_image(image, 4 * DISK_MIB)
    with btrfs(tmp_path / "disk", image) as folder:
        make_quota(folder / "volume", DISK_MIB)
        yield folder / "volume"


def take_all(path):
    """Large pieces first, for that is fast, and then the last byte."""
    with open(path, "ab") as file:
        for size in (64 * MIB, MIB):
            with contextlib.suppress(OSError):
                while True:
                    os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, size)
        file.seek(0, os.SEEK_END)
        with contextlib.suppress(OSError):
            while True:
                os.write(file.fileno(), b"\0" * 4096)


class Uploads:
    def __init__(self, collection):
        self.collection = collection
        self.kept = set()
        self._next = 0

    def once(self, number=100):
        ids = range(self._next, self._next + number)
        self._next += number
        answer = self.collection.upsert([{"id": i, "vector": [i + 0.5] * SIZE, "payload": {"n": i}} for i in ids])
        if answer.status == 200:
            self.kept.update(ids)
        return answer

    def until_refused(self):
        for _ in range(100):
            if self.once().status != 200:
                return
        raise AssertionError("what is used up did not refuse anything")

    def check(self):
        assert set(self.collection.ids()) == self.kept
        assert self.collection.count().result["count"] == len(self.kept)


def test_points_are_deleted_and_then_writes_go_on(disk, new_server, say):
    server = new_server(storage=disk / "storage")
    server.start()
    collection = server.client.collection("limited")
    collection.create({"vectors": {"size": SIZE, "distance": "Dot", "on_disk": True}, "hnsw_config": {"m": 0}}).result
    uploads = Uploads(collection)
    while len(uploads.kept) < POINTS:
        uploads.once().result
    take_all(disk / "filler")
    uploads.until_refused()
    say(f"refused at {len(uploads.kept)} points")
    collection.delete(points=list(range(100))).result
    collection.delete(filter={"must": [{"key": "n", "range": {"lt": 200}}]}).result
    GrpcPoints(client_of(server), "limited").apply("delete", {"points": list(range(200, 300))})
    GrpcPoints(client_of(server), "limited").apply("delete", {"filter": {"must": [{"key": "n", "range": {"lt": 400}}]}})
    uploads.kept -= set(range(400))
    uploads.check()
    server.kill()
    server.start()
    uploads.collection = collection = server.client.collection("limited")
    uploads.check()
    gone = sorted(uploads.kept)[:-500]
    for begin in range(0, len(gone), 1000):
        collection.delete(points=gone[begin:begin + 1000]).result
    uploads.kept -= set(gone)
    uploads.check()
    if disk.name != "volume":
        # There new points want more room than what was deleted took.
        (disk / "filler").unlink()
    wait_until(lambda: uploads.once(1).status == 200, "there is room for new points", 60, poll=0.1)
    uploads.check()
    assert server.stop() == 0
