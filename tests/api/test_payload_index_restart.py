# SPDX-License-Identifier: Apache-2.0
"""Payload indexes that load from their saved values agree with the payloads, whatever happened after the values were saved."""

from pathlib import Path
from typing import Any

from support.waiting import wait_until

POINTS = 6000  # A smaller shard saves no values.
NAME = "saved"


class Saved:
    """A server whose collection has saved its index values, and the payloads that the collection should have."""

    def __init__(self, server: Any) -> None:
        self.server = server.start()
        self.payloads = {i: {"n": i % 100, "word": f"word-{i % 7}", "text": f"item {i % 11}"} for i in range(POINTS)}
        self.points.create({"vectors": {"size": 2, "distance": "Dot"}, "optimizers_config": {"flush_interval_sec": 1}}).result
        for field, schema in {"n": "integer", "word": "keyword", "text": "text"}.items():
            self.points.create_index(field, schema).result
        self.set(self.payloads)
        wait_until(self.files, "a checkpoint has saved the index values")

    @property
    def points(self) -> Any:
        return self.server.client.collection(NAME)

    def files(self) -> list[Path]:
        return list(self.server.storage.rglob("graph-payload-*"))

    def set(self, payloads: dict[int, Any]) -> None:
        self.points.upsert([{"id": i, "vector": [1, i], "payload": payload} for i, payload in payloads.items()]).result
        self.payloads |= payloads

    def patch(self, ids: range, payload: dict[str, Any]) -> None:
        self.points.set_payload(payload, points=list(ids)).result
        self.payloads |= {i: self.payloads[i] | payload for i in ids}

    def delete(self, ids: range) -> None:
        self.points.delete(points=list(ids)).result
        self.payloads = {i: payload for i, payload in self.payloads.items() if i not in ids}

    def check(self) -> None:
        cases = [
            ({"must": [{"key": "n", "range": {"lt": 3}}], "must_not": [{"key": "word", "match": {"value": "word-1"}}]},
             lambda payload: payload["n"] < 3 and payload["word"] != "word-1"),
            ({"must": [{"key": "text", "match": {"text": "7"}}]}, lambda payload: payload["text"] == "item 7"),
            ({"must_not": [{"key": "n", "range": {"gte": 1}}]}, lambda payload: payload["n"] < 1),
        ]
        for condition, matches in cases:
            expected = sorted(i for i, payload in self.payloads.items() if matches(payload))
            assert self.points.count(filter=condition, exact=True).result["count"] == len(expected)
            assert self.points.ids(condition) == expected

    def crash_and_check(self) -> None:
        self.server.kill()
        self.server.start()
        self.check()
        assert "payload_index_file_discarded" not in self.server.log_text()


def test_changes_after_the_last_save_survive_a_crash(new_server: Any) -> None:
    saved = Saved(new_server())
    saved.patch(range(0, 300, 2), {"n": 50})
    saved.patch(range(1000, 1100), {"n": 0, "text": "item 7"})
    saved.set({i: {"n": 1, "word": "new", "text": "item"} for i in range(POINTS - 50, POINTS + 50)})
    saved.delete(range(500, 800))
    saved.check()
    saved.crash_and_check()
    saved.points.create_index("n", "float").result
    saved.patch(range(2000, 2100), {"n": 0.5})
    saved.crash_and_check()


def test_a_restored_snapshot_has_the_values_of_its_time(new_server: Any) -> None:
    saved = Saved(new_server())
    saved.patch(range(100), {"n": 0})
    name = saved.server.client.post(f"/collections/{NAME}/snapshots").result["name"]
    saved.points.set_payload({"n": 2}, points=list(range(5000))).result
    location = next((saved.server.directory / "snapshots").rglob(name)).as_uri()
    assert saved.server.client.put(f"/collections/{NAME}/snapshots/recover", {"location": location}).result is True
    saved.check()
    saved.patch(range(100, 200), {"n": 1})
    saved.crash_and_check()


def test_a_vacuum_removes_the_values_of_deleted_points(new_server: Any) -> None:
    saved = Saved(new_server())

    def files_with(text: bytes) -> list[Path]:
        try:
            return [file for file in saved.files() if text in file.read_bytes()]
        except FileNotFoundError:
            return []

    saved.set({i: {"n": 0, "word": "confidential", "text": "item"} for i in range(POINTS, 2 * POINTS)})
    wait_until(lambda: files_with(b"confidential"), "the new values are saved")
    saved.delete(range(POINTS, 2 * POINTS))
    wait_until(lambda: "purged" in saved.server.log_text(), "the shard is purged", 60)
    assert files_with(b"word-1") and not files_with(b"confidential")
    saved.crash_and_check()


def test_a_corrupt_file_is_discarded(new_server: Any) -> None:
    saved = Saved(new_server())
    assert saved.server.stop() == 0
    [file] = saved.files()
    file.write_bytes(file.read_bytes().replace(b"word-1", b"word-2"))
    saved.server.start()
    saved.check()
    assert "payload_index_file_discarded" in saved.server.log_text()
