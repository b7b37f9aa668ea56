# SPDX-License-Identifier: Apache-2.0
"""Network partitions between peers, made with namespaces and nftables rules, and slow links."""

import time

from support.delay_proxy import DelayProxy
from support.peer_process import reserve_port
from support.waiting import wait_until


def places(peers):
    return [peer.place for peer in peers]


def test_minority_partition_catches_up_after_healing(new_networked_cluster):
    """Two of five peers are partitioned. The majority continues, while the minority accepts no change and catches up afterwards."""
    net, cluster = new_networked_cluster(5)
    leader = cluster.wait_leader()
    minority = [leader, cluster.followers()[0]]
    majority = [peer for peer in cluster if peer not in minority]
    assert leader.set_key("before", 1).result is True
    net.split(places(minority), places(majority))
    assert majority[0].set_key("during", 2).result is True
    cluster.wait_leader(peers=majority, other_than=leader)
    assert majority[1].create("during").result is True
    for peer in minority:
        assert peer.client.put("/cluster/metadata/keys/never", 1, wait=True, timeout=1).status == 500
        assert peer.key("before") == 1 and peer.key("during") is None
    wait_until(lambda: not leader.raft()["leader"], "the leader without a majority steps down")
    net.heal()
    cluster.wait_formed()
    for peer in cluster:
        assert peer.key("during", linearizable=True) == 2
        assert peer.collections() == ["during"]
    cluster.wait_equal()


def test_isolated_leader_is_replaced(new_networked_cluster, print_result):
    net, cluster = new_networked_cluster(3)
    leader = cluster.wait_leader()
    others = cluster.followers()
    term = leader.raft()["term"]
    began = time.monotonic()
    net.split([leader.place], places(others))
    next_leader = cluster.wait_leader(peers=others, other_than=leader)
    print_result(f"an isolated leader was replaced after {time.monotonic() - began:.2f} s")
    assert next_leader.set_key("a", 1).result is True
    # The old leader must not serve linearizable reads.
    stale = leader.client.get("/cluster/metadata/keys/a", linearizable=True, timeout=1)
    assert stale.status in (408, 500, 503), f"a deposed leader served a linearizable read: {stale}"
    net.heal()
    cluster.wait_formed()
    assert leader.key("a", linearizable=True) == 1
    # Thanks to pre-vote, the returning peer forces no election.
    assert cluster.wait_leader().raft()["term"] <= term + 3
    cluster.wait_equal()


def test_one_way_partition_does_not_disrupt_the_cluster(new_networked_cluster):
    """A follower that can send but not receive forces no election. One that can receive but not send blocks no change."""
    net, cluster = new_networked_cluster(3)
    leader = cluster.wait_leader()
    deaf, other = cluster.followers()
    term = leader.raft()["term"]
    net.drop(leader.place, deaf.place)
    net.drop(other.place, deaf.place)
    for number in range(3):
        assert leader.set_key(f"k{number}", number).result is True
    wait_until(lambda: not deaf.raft()["leader"], "the deaf peer knows no leader")
    assert other.set_key("again", 1).result is True
    assert cluster.wait_leader(peers=[leader, other]).raft()["term"] <= term + 1, "a peer that receives nothing forced elections"
    net.heal()
    cluster.wait_formed()
    cluster.wait_equal()
    mute = cluster.followers()[0]
    hearing = [peer for peer in cluster if peer is not mute]
    for peer in hearing:
        net.drop(mute.place, peer.place)
    assert hearing[0].set_key("without-the-mute", 1).result is True
    net.heal()
    cluster.wait_formed()
    cluster.wait_equal()


def test_slow_connections_force_no_elections(new_cluster):
    """Every peer is behind a proxy that adds 40 ms in each direction."""
    cluster = new_cluster()
    proxies = []
    try:
        for _ in range(3):
            port = reserve_port()
            peer = cluster.add(uri=f"http://127.0.0.1:{port}", bootstrap=[cluster[0].uri] if len(cluster) else [])
            proxies.append(DelayProxy(port, peer.p2p_port, 0.04).__enter__())
            peer.start(30)
        cluster.wait_formed()
        leader = cluster.wait_leader()
        follower = cluster.followers()[0]
        began = time.monotonic()
        assert follower.set_key("a", 1).result is True
        assert time.monotonic() - began > 0.08, "the proxy added no delay"
        term = leader.raft()["term"]
        for number in range(10):
            assert cluster[number % 3].set_key(f"k{number}", number).result is True
        assert follower.create("c").result is True
        assert cluster.wait_leader().raft()["term"] <= term + 1, "latency alone forced elections"
        cluster.wait_equal()
    finally:
        for peer in cluster:
            peer.kill()
        for proxy in proxies:
            proxy.__exit__()
