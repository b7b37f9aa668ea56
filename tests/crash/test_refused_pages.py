# SPDX-License-Identifier: Apache-2.0
"""Disks that do not give a block, and quotas that refuse one: one collection suffers, and the server goes on.

Btrfs does both on request: it answers a block whose checksum is wrong as a disk answers for a bad sector, and its quotas do not show as free space.
"""

import struct


from support.file_systems import btrfs, make_btrfs_image, make_quota
from support.waiting import Deadline

SIZE = 512
VALUE = 12345.5
BLOCK = 4096


def upsert_many(collection, first, number):
    return collection.upsert([{"id": i, "vector": [VALUE] * SIZE} for i in range(first, first + number)])


def damage_one_block(image):
    """In the middle of the longest run of blocks that hold nothing but vectors."""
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
    with btrfs(tmp_path / "disk", image) as folder:
        server = new_server(storage=folder / "storage")
        server.start()
        damaged, whole = server.client.collection("damaged"), server.client.collection("whole")
        damaged.create({"vectors": {"size": SIZE, "distance": "Dot", "on_disk": True}}).result
        whole.create({"vectors": {"size": 4, "distance": "Dot"}}).result
        whole.upsert([{"id": 1, "vector": [1, 2, 3, 4]}]).result
        for first in range(0, 2000, 200):
            upsert_many(damaged, first, 200).result
        assert server.stop() == 0
    damage_one_block(image)
    with btrfs(tmp_path / "disk", image):
        server.start()
        whole, damaged = server.client.collection("whole"), server.client.collection("damaged")
        for _ in range(3):
            answer = damaged.query(query=[1.0] * SIZE, limit=3)
            assert answer.status == 500, str(answer)
            assert whole.count().result["count"] == 1
        server.assert_running()
        damaged.drop().result
        assert whole.count().result["count"] == 1
        assert server.stop() == 0


def test_a_quota_that_is_used_up_refuses_writes_alone(tmp_path, new_server, say):
    image = tmp_path / "disk.img"
    make_btrfs_image(image, 512)
    with btrfs(tmp_path / "disk", image) as folder:
        make_quota(folder / "volume", 64)
        server = new_server(storage=folder / "volume" / "storage")
        server.start()
        collection = server.client.collection("limited")
        collection.create({"vectors": {"size": SIZE, "distance": "Dot", "on_disk": True}}).result
        kept = 0
        while (answer := upsert_many(collection, kept, 50)).status == 200:
            kept += 50
            assert kept < 40_000, "the quota did not refuse anything"
        say(f"refused after {kept} points: {answer.error}")
        server.assert_running()
        other = server.client.collection("other")
        # Longer than the store tries to go on by itself.
        refused_for = Deadline(4)
        while not refused_for.passed():
            assert upsert_many(collection, kept, 50).status != 200
            assert collection.count().result["count"] == kept
        collection.drop().result
        other.create({"vectors": {"size": 4, "distance": "Dot"}}).result
        other.upsert([{"id": 1, "vector": [1, 2, 3, 4]}]).result
        assert other.count().result["count"] == 1
        server.stop()
