# SPDX-License-Identifier: Apache-2.0
"""An unreadable disk block or an exceeded file system quota affects one collection, and the server keeps running.

Btrfs can produce both: it reports a block with a wrong checksum like a bad sector, and its quotas are not reflected in free space.
"""

import struct


from support.file_systems import btrfs, make_btrfs_image, make_quota
from support.waiting import Deadline

SIZE = 512
VALUE = 12345.5
BLOCK = 4096


def upsert_many(collection, first, number):
    return collection.upsert([{"id": i, "vector": [VALUE] * SIZE} for i in range(first, first + number)])


def corrupt_one_block(image):
    """Corrupts a block inside the first long run of blocks that contain only vectors."""
    pattern = struct.pack("<f", VALUE) * (BLOCK // 4)
    with open(image, "r+b") as disk:
        content = disk.read()
        start = content.find(pattern)
        while start >= 0 and (start % BLOCK != 0 or content[start:start + 200 * BLOCK] != pattern * 200):
            start = content.find(pattern, start + 4)
        assert start >= 0, "the vectors are not on the disk"
        disk.seek(start + 50 * BLOCK + 100)
        disk.write(b"\xff\xfe\xfd")


def test_an_unreadable_block_fails_one_collection(tmp_path, new_server):
    image = tmp_path / "disk.img"
    make_btrfs_image(image, 256)
    with btrfs(tmp_path / "disk", image) as directory:
        server = new_server(storage=directory / "storage")
        server.start()
        corrupt, intact = server.client.collection("damaged"), server.client.collection("whole")
        corrupt.create({"vectors": {"size": SIZE, "distance": "Dot", "on_disk": True}}).result
        intact.create({"vectors": {"size": 4, "distance": "Dot"}}).result
        intact.upsert([{"id": 1, "vector": [1, 2, 3, 4]}]).result
        for first in range(0, 2000, 200):
            upsert_many(corrupt, first, 200).result
        assert server.stop() == 0
    corrupt_one_block(image)
    with btrfs(tmp_path / "disk", image):
        server.start()
        intact, corrupt = server.client.collection("whole"), server.client.collection("damaged")
        for _ in range(3):
            response = corrupt.query(query=[1.0] * SIZE, limit=3)
            assert response.status == 500, str(response)
            assert intact.count().result["count"] == 1
        server.assert_running()
        corrupt.drop().result
        assert intact.count().result["count"] == 1
        assert server.stop() == 0


def test_exceeded_quota_rejects_only_writes(tmp_path, new_server, print_result):
    image = tmp_path / "disk.img"
    make_btrfs_image(image, 512)
    with btrfs(tmp_path / "disk", image) as directory:
        make_quota(directory / "volume", 64)
        server = new_server(storage=directory / "volume" / "storage")
        server.start()
        collection = server.client.collection("limited")
        collection.create({"vectors": {"size": SIZE, "distance": "Dot", "on_disk": True}}).result
        written = 0
        while (response := upsert_many(collection, written, 50)).status == 200:
            written += 50
            assert written < 40_000, "the quota rejected no write"
        print_result(f"rejected after {written} points: {response.error}")
        server.assert_running()
        other = server.client.collection("other")
        # This is longer than the store's own attempts to resume.
        deadline = Deadline(4)
        while not deadline.passed():
            assert upsert_many(collection, written, 50).status != 200
            assert collection.count().result["count"] == written
        collection.drop().result
        other.create({"vectors": {"size": 4, "distance": "Dot"}}).result
        other.upsert([{"id": 1, "vector": [1, 2, 3, 4]}]).result
        assert other.count().result["count"] == 1
        server.stop()
