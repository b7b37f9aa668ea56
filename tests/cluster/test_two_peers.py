# SPDX-License-Identifier: Apache-2.0
"""Fewer peers are lost than there are copies, and the rest is no majority: the copy that is left takes writes alone, and nothing of
them is lost when the others are back."""

import time
from typing import Any

import pytest

from support.copy_digests import wait_copies_equal
from support.peer_process import PeerProcess
from support.waiting import SLOWDOWN, wait_until

GOES_ON_SECONDS = 4.0


def create(peer: PeerProcess, factor: int, shards: int = 2, **params: Any) -> None:
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": shards, "replication_factor": factor, **params}
    assert peer.client.put("/collections/c", body).result is True


def put(peer: PeerProcess, numbers: Any, value: Any = 0, **query: Any) -> Any:
    points = [{"id": number, "vector": [number % 7 + 1, 1], "payload": {"v": value}} for number in numbers]
    return peer.client.put("/collections/c/points", {"points": points}, wait=True, **query)


def content(peer: PeerProcess) -> dict[int, Any]:
    """Every point's value, as this peer tells it."""
    page = peer.client.post("/collections/c/points/scroll", {"limit": 10_000}).result
    assert page["next_page_offset"] is None
    return {one["id"]: one["payload"]["v"] for one in page["points"]}


def write_until_done(peer: PeerProcess, numbers: Any, value: Any = 0, seconds: float = 30) -> float:
    """How long it took until the write was acknowledged."""
    began = time.monotonic()
    wait_until(lambda: put(peer, numbers, value).status == 200, "a write is acknowledged", seconds)
    return time.monotonic() - began


def wait_same(cluster: Any, expected: dict[int, Any], copies: int) -> None:
    for peer in cluster:
        wait_until(lambda peer=peer: content(peer) == expected, lambda peer=peer: f"{peer.id} tells all", 30)
    wait_copies_equal(cluster, "c", copies=copies)


def check_what_is_shown(left: PeerProcess) -> None:
    view = left.client.get("/collections/c/cluster").result
    alone = [copy for copy in view["local_shards"] if "stand_in" in copy]
    assert alone and all(copy["stand_in"]["peer_id"] == left.id and copy["stand_in"]["operations"] > 0 for copy in alone), view
    assert {copy["state"] for copy in view["remote_shards"] if copy["shard_id"] in {one["shard_id"] for one in alone}} == {"Dead"}, view
    wait_until(lambda: any("alone" in warning["message"] for warning in left.client.get("/collections/c").result.get("warnings", [])),
               lambda: f"a warning: {left.client.get('/collections/c').result}", 20)


def test_the_peer_that_is_left_takes_writes_and_loses_nothing(new_cluster: Any, say: Any) -> None:
    cluster = new_cluster(2)
    create(cluster[0], 2)
    expected = {}
    for round_number in range(2):
        left, lost = cluster[round_number], cluster[1 - round_number]
        before = range(round_number * 1000, round_number * 1000 + 100)
        for number in before:
            assert put(cluster[number % 2], [number]).status == 200
        expected.update(dict.fromkeys(before, 0))
        lost.kill()
        pause = write_until_done(left, [round_number * 1000 + 200])
        expected[round_number * 1000 + 200] = 0
        assert content(left) == expected, "what was acknowledged before and after the loss"
        say(f"one of two peers killed: writes went on after {pause:.2f} s")
        assert pause < GOES_ON_SECONDS * 2 * SLOWDOWN, "the median of many rounds is measured elsewhere"
        if round_number == 0:
            check_what_is_shown(left)
        lost.start(30)
        wait_same(cluster, expected, 2)
    # It is killed while it is alone, and goes on where it was.
    left, lost = cluster[0], cluster[1]
    lost.kill()
    write_until_done(left, [7], 1)
    assert put(left, range(3000, 3050)).status == 200
    expected.update({7: 1, **dict.fromkeys(range(3000, 3050), 0)})
    left.kill()
    left.launch()
    left.wait_answering()
    write_until_done(left, [3050])
    expected[3050] = 0
    assert content(left) == expected
    lost.start(30)
    wait_same(cluster, expected, 2)


def test_what_both_sides_of_a_cut_link_wrote_is_merged(new_networked_cluster: Any, say: Any) -> None:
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
    wait_same(cluster, expected, 2)

    def warnings() -> list[str]:
        return [str(peer.client.get("/collections/c").result.get("warnings")) for peer in cluster]
    wait_until(lambda: all("were merged" in text for text in warnings()), lambda: f"both peers report the merge: {warnings()}")
    say(f"both sides were merged {time.monotonic() - began:.2f} s after the link was back")


@pytest.mark.parametrize("setting", ["factor", "refuse"])
def test_where_nobody_may_take_writes_the_error_says_why(new_cluster: Any, setting: str) -> None:
    peers, options, why = {
        "factor": (3, {}, "2 of 3 peers cannot be reached, as many as there are copies or more"),
        "refuse": (2, {"settings": {"QDRANT__CLUSTER__REPLICATION__WITHOUT_MAJORITY": "refuse"}}, "`refuse`"),
    }[setting]
    cluster = new_cluster(peers, **options)
    create(cluster[0], 2, shards=3)
    assert put(cluster[0], range(30)).status == 200
    left, *lost = cluster
    # At once: two that are left would take the first one's copies out of their sets.
    for peer in lost:
        peer.process.kill()
    for peer in lost:
        peer.kill()
    mine = [copy["shard_id"] for copy in left.client.get("/collections/c/cluster").result["local_shards"]]
    assert mine

    def refused() -> bool:
        answers = [put(left, [number]) for number in range(30, 40)]
        assert all(answer.status == 503 for answer in answers), [str(answer) for answer in answers]
        return any(why in answer.error for answer in answers)
    wait_until(refused, "the reason", 60)
    for peer in lost:
        peer.launch()
    for peer in lost:
        peer.wait_ready()
    write_until_done(left, range(30, 40))
