# SPDX-License-Identifier: Apache-2.0
"""Writes without quorum: if the lost peers are a majority but fewer than the replication factor, a degraded primary accepts writes.

None of those writes is lost when the other peers return.
"""

import time
from typing import Any

import pytest

from support.peer_process import PeerProcess
from support.replica_digests import wait_replicas_converged
from support.waiting import SLOWDOWN, wait_until

FAILOVER_SECONDS = 4.0


def create(peer: PeerProcess, factor: int, shards: int = 2, **params: Any) -> None:
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": shards, "replication_factor": factor, **params}
    assert peer.client.put("/collections/c", body).result is True


def put(peer: PeerProcess, numbers: Any, value: Any = 0, **query: Any) -> Any:
    points = [{"id": number, "vector": [number % 7 + 1, 1], "payload": {"v": value}} for number in numbers]
    return peer.client.put("/collections/c/points", {"points": points}, wait=True, **query)


def content(peer: PeerProcess) -> dict[int, Any]:
    """Returns each point's value as read through this peer."""
    page = peer.client.post("/collections/c/points/scroll", {"limit": 10_000}).result
    assert page["next_page_offset"] is None
    return {one["id"]: one["payload"]["v"] for one in page["points"]}


def write_until_done(peer: PeerProcess, numbers: Any, value: Any = 0, seconds: float = 30) -> float:
    """Retries a write until it is acknowledged, and returns the elapsed time."""
    began = time.monotonic()
    wait_until(lambda: put(peer, numbers, value).status == 200, "a write is acknowledged", seconds)
    return time.monotonic() - began


def wait_converged(cluster: Any, expected: dict[int, Any], replicas: int) -> None:
    for peer in cluster:
        wait_until(lambda peer=peer: content(peer) == expected, lambda peer=peer: f"{peer.id} serves all points", 30)
    wait_replicas_converged(cluster, "c", replicas=replicas)


def assert_degraded_mode_is_reported(survivor: PeerProcess) -> None:
    view = survivor.client.get("/collections/c/cluster").result
    degraded = [replica for replica in view["local_shards"] if "stand_in" in replica]
    assert degraded and all(replica["stand_in"]["peer_id"] == survivor.id and replica["stand_in"]["operations"] > 0 for replica in degraded), view
    assert {replica["state"] for replica in view["remote_shards"] if replica["shard_id"] in {one["shard_id"] for one in degraded}} == {"Dead"}, view
    wait_until(lambda: any("without quorum" in warning["message"] for warning in survivor.client.get("/collections/c").result.get("warnings", [])),
               lambda: f"a warning: {survivor.client.get('/collections/c').result}", 20)


def test_survivor_accepts_writes_and_loses_nothing(new_cluster: Any, print_result: Any) -> None:
    cluster = new_cluster(2)
    create(cluster[0], 2)
    expected = {}
    for round_number in range(2):
        survivor, lost = cluster[round_number], cluster[1 - round_number]
        before = range(round_number * 1000, round_number * 1000 + 100)
        for number in before:
            assert put(cluster[number % 2], [number]).status == 200
        expected.update(dict.fromkeys(before, 0))
        lost.kill()
        pause = write_until_done(survivor, [round_number * 1000 + 200])
        expected[round_number * 1000 + 200] = 0
        assert content(survivor) == expected, "writes acknowledged before and after the failure must be present"
        print_result(f"one of two peers killed: writes resumed after {pause:.2f} s")
        assert pause < FAILOVER_SECONDS * 2 * SLOWDOWN, "failover took too long"
        if round_number == 0:
            assert_degraded_mode_is_reported(survivor)
        lost.start(30)
        wait_converged(cluster, expected, 2)
    # Kill the degraded primary too. After a restart it continues where it left off.
    survivor, lost = cluster[0], cluster[1]
    lost.kill()
    write_until_done(survivor, [7], 1)
    assert put(survivor, range(3000, 3050)).status == 200
    expected.update({7: 1, **dict.fromkeys(range(3000, 3050), 0)})
    survivor.kill()
    survivor.launch()
    survivor.wait_live()
    write_until_done(survivor, [3050])
    expected[3050] = 0
    assert content(survivor) == expected
    lost.start(30)
    wait_converged(cluster, expected, 2)


def test_writes_on_both_sides_of_a_partition_are_merged(new_networked_cluster: Any, print_result: Any) -> None:
    net, cluster = new_networked_cluster(2)
    one, other = cluster
    create(one, 2)
    assert put(one, range(100), "before").status == 200
    net.split([one.place], [other.place])
    write_until_done(one, range(100, 150), "one", 40)
    write_until_done(other, range(200, 250), "other", 40)
    assert put(one, [1, 2], "earlier").status == 200
    assert put(other, [2, 3], "later").status == 200
    assert one.client.post("/collections/c/points/delete", {"points": [4]}, wait=True).status == 200
    expected = {**dict.fromkeys(range(100), "before"), **dict.fromkeys(range(100, 150), "one"),
                **dict.fromkeys(range(200, 250), "other"), 1: "earlier", 2: "later", 3: "later"}
    del expected[4]
    began = time.monotonic()
    net.heal()
    wait_converged(cluster, expected, 2)

    def warnings() -> list[str]:
        return [str(peer.client.get("/collections/c").result.get("warnings")) for peer in cluster]
    wait_until(lambda: all("were merged" in text for text in warnings()), lambda: f"both peers report the merge: {warnings()}")
    print_result(f"both sides were merged {time.monotonic() - began:.2f} s after the partition healed")


@pytest.mark.parametrize("setting", ["factor", "refuse"])
def test_error_explains_why_writes_without_quorum_are_rejected(new_cluster: Any, setting: str) -> None:
    peers, options, reason = {
        "factor": (3, {}, "2 of 3 peers cannot be reached, at least as many as there are replicas"),
        "refuse": (2, {"settings": {"QDRANT__CLUSTER__REPLICATION__WITHOUT_MAJORITY": "refuse"}}, "`refuse`"),
    }[setting]
    cluster = new_cluster(peers, **options)
    create(cluster[0], 2, shards=3)
    assert put(cluster[0], range(30)).status == 200
    survivor, *lost = cluster
    # Kill both at once. Otherwise the two remaining peers would remove the first one's replicas from the in-sync sets.
    for peer in lost:
        peer.process.kill()
    for peer in lost:
        peer.kill()
    local_shards = [replica["shard_id"] for replica in survivor.client.get("/collections/c/cluster").result["local_shards"]]
    assert local_shards

    def rejected() -> bool:
        responses = [put(survivor, [number]) for number in range(30, 40)]
        assert all(response.status == 503 for response in responses), [str(response) for response in responses]
        return any(reason in response.error for response in responses)
    wait_until(rejected, "the error gives the reason", 60)
    for peer in lost:
        peer.launch()
    for peer in lost:
        peer.wait_ready()
    write_until_done(survivor, range(30, 40))
