# SPDX-License-Identifier: Apache-2.0
"""Writes that one peer acknowledged without quorum survive what the other peers do to the shard before they hear of them.

The histories diverge without a network partition: two of three peers are killed, the third accepts writes and is killed too, and the
first two come back as a majority.
"""

import shutil

import pytest
from support.waiting import wait_until

BEFORE = range(100)
ISOLATED = range(100, 200)


def create(peer, name, shards):
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": shards, "replication_factor": 3}
    assert peer.client.put(f"/collections/{name}", body, timeout=60).result is True
    put(peer, name, BEFORE, "before")


def write(peer, method, path, body):
    def acknowledged():
        return getattr(peer.client, method)(path, body, wait=True).status == 200
    wait_until(acknowledged, f"{path} is acknowledged", 60, poll=0.1)


def put(peer, name, ids, value):
    points = [{"id": number, "vector": [1, 2], "payload": {"v": value}} for number in ids]
    write(peer, "put", f"/collections/{name}/points", {"points": points})


def delete(peer, name, ids):
    write(peer, "post", f"/collections/{name}/points/delete", {"points": list(ids)})


def operate(peer, name, **operation):
    response = peer.client.post(f"/collections/{name}/cluster", operation, timeout=60)
    assert response.status == 200, str(response)


def view(peer, name):
    return peer.client.get(f"/collections/{name}/cluster").result


def health(peer):
    return peer.client.get("/cluster/health").result


def unmerged_findings(peer):
    return [finding for finding in health(peer)["findings"] if finding["kind"] == "unmerged_writes"]


def wait_for_warning(peer, name, text):
    def warnings():
        return [warning["message"] for warning in peer.client.get(f"/collections/{name}").result.get("warnings", [])]
    wait_until(lambda: any(text in warning for warning in warnings()), lambda: f"a warning with `{text}`: {warnings()}", poll=0.1)


def quarantined(peer):
    return sorted((peer.storage / "collections" / "unmerged").glob("*"))


def diverge(cluster, shards_by_name):
    """Returns the peer that is down with writes that only it has, and a peer of the majority."""
    isolated, *majority = cluster
    for name, shards in shards_by_name.items():
        create(isolated, name, shards)
    wait_until(lambda: health(isolated)["verdict"] == "ok", lambda: f"a healthy cluster: {health(isolated)}", 60, poll=0.1)
    for peer in majority:
        peer.process.kill()
    for peer in majority:
        peer.kill()
    for name in shards_by_name:
        put(isolated, name, [*ISOLATED, *range(20)], "isolated")
        delete(isolated, name, range(20, 30))
        write(isolated, "post", f"/collections/{name}/points/payload", {"points": list(range(30, 40)), "payload": {"v": "patched"}})
    isolated.kill()
    for peer in majority:
        peer.launch()
    for peer in majority:
        peer.wait_live()
    for name in shards_by_name:
        put(majority[0], name, range(200, 220), "majority")
    return isolated, majority[0]


def write_conflicting_updates(peer, name):
    put(peer, name, range(5), "later")
    delete(peer, name, range(5, 10))


def merged_content(with_conflicts):
    content = {**dict.fromkeys(BEFORE, "before"), **dict.fromkeys([*ISOLATED, *range(20)], "isolated"),
               **dict.fromkeys(range(30, 40), "patched"), **dict.fromkeys(range(200, 220), "majority")}
    deleted = set(range(20, 30))
    if with_conflicts:
        content.update(dict.fromkeys(range(5), "later"))
        deleted.update(range(5, 10))
    return {number: value for number, value in content.items() if number not in deleted}


def assert_content(peer, name, expected):
    """A lookup by id finds only points in the shard that owns them; the count also sees those in other shards."""
    found = peer.client.post(f"/collections/{name}/points", {"ids": list(range(300)), "with_payload": True}).result
    assert {point["id"]: point["payload"]["v"] for point in found} == expected, name
    assert peer.client.post(f"/collections/{name}/points/count", {"exact": True}).result["count"] == len(expected), name


def test_resharding_and_dropping_a_replica_lose_nothing(new_cluster):
    shards = {"up": 2, "down": 2, "dropped": 1, "overtaken": 2}
    isolated, peer = diverge(new_cluster(3), shards)
    for name in ("up", "down", "dropped"):
        write_conflicting_updates(peer, name)
    operate(peer, "dropped", drop_replica={"shard_id": 0, "peer_id": isolated.id})
    for direction in ("up", "down"):
        operate(peer, direction, start_resharding={"direction": direction})
    # With two replicas on three peers nobody accepts writes without quorum, so this resharding does not wait.
    for name in ("dropped", "overtaken"):
        assert peer.client.patch(f"/collections/{name}", {"params": {"replication_factor": 2}}).result is True
    for direction in ("down", "up"):
        operate(peer, "overtaken", start_resharding={"direction": direction})
        wait_until(lambda: not view(peer, "overtaken").get("resharding_operations"), "resharding ends", 60, poll=0.1)
    for name in ("up", "down"):
        assert view(peer, name)["resharding_operations"]
        wait_for_warning(peer, name, f"peer {isolated.id} does not respond and may hold writes")

    isolated.start()
    wait_until(lambda: health(peer)["verdict"] == "ok", lambda: f"a healthy cluster: {health(peer)}", 90, poll=0.2)
    for name in shards:
        assert_content(peer, name, merged_content(with_conflicts=name != "overtaken"))
    wait_until(lambda: not any(view(peer, name).get("resharding_operations") for name in shards), "resharding ends", 60, poll=0.1)
    for name in shards:
        assert_content(peer, name, merged_content(with_conflicts=name != "overtaken"))
    assert quarantined(isolated) == []


@pytest.mark.deep
def test_writes_that_cannot_be_merged_are_quarantined_and_reported(new_cluster):
    isolated, peer = diverge(new_cluster(3), {"corrupt": 1})
    (shard,) = isolated.storage.glob("collections/*/0")
    (shard / "store" / "CURRENT").write_text("garbage")
    isolated.launch()

    def reported():
        return [finding for finding in unmerged_findings(peer) if "cannot be merged" in finding["message"]]
    wait_until(reported, lambda: f"a finding: {health(peer)}", 90, poll=0.2)
    assert health(peer)["verdict"] == "at_risk"
    assert "replica_quarantined" in isolated.log_text()
    wait_until(lambda: view(isolated, "corrupt")["local_shards"][0]["state"] == "Active", "the replica is resynced", 60, poll=0.2)
    operate(peer, "corrupt", drop_replica={"shard_id": 0, "peer_id": isolated.id})
    peer.remove_peer(isolated.id).expect_error(400, "acknowledged without quorum")

    (kept,) = quarantined(isolated)
    shutil.rmtree(kept)
    wait_until(lambda: not unmerged_findings(peer), "the finding ends", 30, poll=0.2)
    wait_until(lambda: peer.remove_peer(isolated.id).status == 200, "the peer can be removed", 30, poll=0.2)


@pytest.mark.deep
def test_writes_replaced_by_snapshot_recovery_are_quarantined_and_reported(new_cluster):
    isolated, peer = diverge(new_cluster(3), {"forced": 1})
    path = "/collections/forced/shards/0/snapshots"
    name = peer.client.post(path, None, wait=True).result["name"]
    assert peer.client.put(path + "/recover", {"location": name, "priority": "snapshot"}, wait=True).result is True
    isolated.start()
    wait_until(lambda: health(peer)["verdict"] == "ok", lambda: f"a healthy cluster: {health(peer)}", 90, poll=0.2)
    assert [finding["severity"] for finding in unmerged_findings(peer)] == ["info"]
    assert len(quarantined(isolated)) == 1
    assert_content(isolated, "forced", {**dict.fromkeys(BEFORE, "before"), **dict.fromkeys(range(200, 220), "majority")})


@pytest.mark.deep
def test_points_larger_than_a_peer_message_per_page_are_migrated(new_cluster):
    source, target = new_cluster(2)
    client, path = source.client, "/collections/large"
    assert client.put(path, {"vectors": {"size": 2, "distance": "Dot"}, "sharding_method": "custom"}).result is True
    assert client.put(path + "/shards", {"shard_key": "rest", "placement": [source.id]}).result is True
    assert client.put(path + "/shards", {"shard_key": "big", "placement": [target.id], "initial_state": "Partial"}).result is True
    for first in range(0, 70, 10):  # 70 MB, and a peer message holds 64 MiB
        points = [{"id": number, "vector": [1, 2], "payload": {"text": "x" * 1_000_000}} for number in range(first, first + 10)]
        assert client.put(path + "/points", {"points": points, "shard_key": "rest"}, wait=True).status == 200
    operate(source, "large", replicate_points={"from_shard_key": "rest", "to_shard_key": "big"})
    wait_until(lambda: not view(source, "large")["shard_transfers"], lambda: f"the migration ends: {source.log_tail(5)}", 30, poll=0.2)
    assert client.post(path + "/points/count", {"exact": True, "shard_key": "big"}).result["count"] == 70
