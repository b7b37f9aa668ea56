# SPDX-License-Identifier: Apache-2.0
"""Another program exhausts the disk or a file system quota, without any warning from the reported free space.

Each peer keeps a space reserve for this case. Writes that add data are rejected, points can still be deleted, and writes resume once
deletions have freed space.
"""

import contextlib
import os

import pytest

from support.file_systems import btrfs, ext4, make_btrfs_image, make_ext4_image, make_quota
from support.grpc_points import GrpcPoints, client_of
from support.waiting import wait_until

MIB = 1 << 20
DISK_MIB = 1024  # large enough for the server to allocate a reserve
SIZE = 1024
POINTS = 10_000


@pytest.fixture(params=["btrfs quota", "ext4"])
def disk(request, tmp_path):
    image = tmp_path / "disk.img"
    if request.param == "ext4":
        make_ext4_image(image, DISK_MIB)
        with ext4(tmp_path / "disk", image) as directory:
            yield directory
        return
    # Btrfs allocates its metadata in large chunks, so the image must be much larger than the quota.
    make_btrfs_image(image, 4 * DISK_MIB)
    with btrfs(tmp_path / "disk", image) as directory:
        make_quota(directory / "volume", DISK_MIB)
        yield directory / "volume"


def exhaust_space(path):
    """Allocates all free space: in large chunks first for speed, then block by block."""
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
        self.acknowledged = set()
        self._next = 0

    def once(self, number=100):
        ids = range(self._next, self._next + number)
        self._next += number
        response = self.collection.upsert([{"id": i, "vector": [i + 0.5] * SIZE, "payload": {"n": i}} for i in ids])
        if response.status == 200:
            self.acknowledged.update(ids)
        return response

    def until_rejected(self):
        for _ in range(100):
            if self.once().status != 200:
                return
        raise AssertionError("no write was rejected although space is exhausted")

    def check(self):
        assert set(self.collection.ids()) == self.acknowledged
        assert self.collection.count().result["count"] == len(self.acknowledged)


def test_points_can_be_deleted_and_then_writes_resume(disk, new_server, print_result):
    server = new_server(storage=disk / "storage")
    server.start()
    collection = server.client.collection("limited")
    collection.create({"vectors": {"size": SIZE, "distance": "Dot", "on_disk": True}, "hnsw_config": {"m": 0}}).result
    uploads = Uploads(collection)
    while len(uploads.acknowledged) < POINTS:
        uploads.once().result
    exhaust_space(disk / "filler")
    uploads.until_rejected()
    print_result(f"rejected at {len(uploads.acknowledged)} points")
    collection.delete(points=list(range(100))).result
    collection.delete(filter={"must": [{"key": "n", "range": {"lt": 200}}]}).result
    GrpcPoints(client_of(server), "limited").apply("delete", {"points": list(range(200, 300))})
    GrpcPoints(client_of(server), "limited").apply("delete", {"filter": {"must": [{"key": "n", "range": {"lt": 400}}]}})
    uploads.acknowledged -= set(range(400))
    uploads.check()
    server.kill()
    server.start()
    uploads.collection = collection = server.client.collection("limited")
    uploads.check()
    deleted = sorted(uploads.acknowledged)[:-500]
    for begin in range(0, len(deleted), 1000):
        collection.delete(points=deleted[begin:begin + 1000]).result
    uploads.acknowledged -= set(deleted)
    uploads.check()
    if disk.name != "volume":
        # On ext4, new points need more space than the deletions have freed.
        (disk / "filler").unlink()
    wait_until(lambda: uploads.once(1).status == 200, "new points are accepted", 60, poll=0.1)
    uploads.check()
    assert server.stop() == 0
