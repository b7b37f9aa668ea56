# SPDX-License-Identifier: Apache-2.0
"""Changes to collections, aliases, indexes and metadata keys go through consensus, from any peer."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from support.file_systems import directory_in_memory
from support.peer_group import PeerGroup
from support.waiting import wait_until

BODY = {"vectors": {"size": 2, "distance": "Dot"}}


@pytest.fixture(scope="module")
def trio(tmp_path_factory):
    """Three peers shared by the tests of this module, which each use different names."""
    with directory_in_memory(tmp_path_factory.mktemp("trio")) as directory:
        peers = []

        def make(kind, **options):
            peers.append(kind(directory / f"peer{len(peers)}", **options))
            return peers[-1]
        try:
            yield PeerGroup(make, 3)
        finally:
            for peer in peers:
                peer.kill()


def test_concurrent_creates_have_one_winner(trio):
    with ThreadPoolExecutor(3) as pool:
        for round_number in range(8):
            name = f"contested{round_number}"
            futures = [pool.submit(peer.create, name) for peer in trio]
            statuses = sorted(one.result().status for one in futures)
            assert statuses == [200, 409, 409], statuses
            assert all(name in peer.collections() for peer in trio)
    trio.wait_equal()


def test_changes_through_any_peer_are_visible_on_all(trio):
    one, two, three = trio
    assert one.create("shown").result is True
    assert three.client.put("/collections/shown", BODY).status == 409
    assert two.client.patch("/collections/shown", {"optimizers_config": {"indexing_threshold": 4321}}).result is True
    assert three.client.post("/collections/aliases", {"actions": [
        {"create_alias": {"collection_name": "shown", "alias_name": "other-name"}}]}).result is True
    indexed = two.client.put("/collections/shown/index", {"field_name": "n", "field_schema": "integer"}, wait=True)
    assert indexed.result["status"] == "completed"
    for peer in trio:
        info = peer.client.get("/collections/shown", linearizable=True).result
        assert info["config"]["optimizer_config"]["indexing_threshold"] == 4321
        assert info["payload_schema"]["n"]["data_type"] == "integer"
        aliases = peer.client.get("/collections/shown/aliases", linearizable=True).result["aliases"]
        assert aliases == [{"alias_name": "other-name", "collection_name": "shown"}]
    assert one.client.delete("/collections/shown/index/n", wait=True).result["status"] == "completed"
    assert two.client.delete("/collections/shown").result is True
    assert three.client.delete("/collections/shown").result is False
    for peer in trio:
        assert peer.client.get("/collections/shown/exists", linearizable=True).result == {"exists": False}
        assert peer.client.get("/aliases", linearizable=True).result == {"aliases": []}
        peer.client.get("/collections/shown").expect_error(404, "shown")


def test_put_right_after_delete_succeeds(trio):
    assert trio[0].create("again").result is True
    for number in range(6):
        assert trio[number % 3].client.delete("/collections/again").result is True
        assert trio[(number + 1) % 3].create("again").result is True
    trio.wait_equal()


def test_metadata_keys(trio):
    one, two, three = trio
    assert one.key("absent") is None
    values = [1, -2.5, "text", [1, {"a": None}], {"b": {"c": [True, False]}}, "ünïcode \" quoted"]
    for number, value in enumerate(values):
        assert trio[number % 3].set_key(f"v{number}", value).result is True
        assert [peer.key(f"v{number}", linearizable=True) for peer in trio] == [value] * 3
    listed = two.client.get("/cluster/metadata/keys", linearizable=True).result
    assert listed == sorted(listed) and {f"v{n}" for n in range(len(values))} <= set(listed)
    assert two.set_key("v0", None).result is True
    assert three.client.delete("/cluster/metadata/keys/v1", wait=True).result is True
    assert three.client.delete("/cluster/metadata/keys/never-there", wait=True).result is True
    assert one.key("v0", linearizable=True) is None and one.key("v1", linearizable=True) is None
    # Without `wait`, the change is applied asynchronously.
    assert one.client.put("/cluster/metadata/keys/soon", 1).result is True
    wait_until(lambda: [peer.key("soon") for peer in trio] == [1] * 3, "a change without wait arrives")
    assert one.client.put("/cluster/metadata/keys/bad", raw="{").status == 400
    assert one.client.put("/cluster/metadata/keys/large", "x" * (2 << 20), wait=True).status == 413
    trio.wait_equal()


def test_same_change_from_all_peers_at_once(trio):
    with ThreadPoolExecutor(9) as pool:
        futures = [pool.submit(peer.set_key, "same", "value") for peer in trio for _ in range(3)]
        assert all(one.result().result is True for one in futures)
    assert [peer.key("same", linearizable=True) for peer in trio] == ["value"] * 3


def test_all_points_are_visible_through_every_peer(trio):
    assert trio[0].create("points").result is True
    for number, peer in enumerate(trio):
        points = [{"id": i, "vector": [i, 1]} for i in range(number * 10 + 1, number * 10 + 11)]
        assert peer.client.collection("points").upsert(points).status == 200
    for peer in trio:
        assert peer.client.collection("points").count(exact=True).result["count"] == 30
