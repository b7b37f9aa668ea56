# SPDX-License-Identifier: Apache-2.0
"""With too few file descriptors for all shards, idle unreplicated shards are closed. They reopen when they are used or replicated."""

from support.peer_process import PeerProcess
from support.waiting import wait_until

DESCRIPTORS = 512
COLLECTIONS = 100  # each has one shard on each of two peers


class FewDescriptors(PeerProcess):
    prefix = ("prlimit", f"--nofile={DESCRIPTORS}:{DESCRIPTORS}")


def compare(cluster, expected):
    for name, ids in expected.items():
        for peer in cluster:
            assert peer.client.collection(name).ids() == ids, name


def test_unreplicated_shards_close_when_idle_and_reopen(new_cluster, seed, print_result):
    cluster = new_cluster(2, kind=FewDescriptors)
    rng = seed.rng()
    expected = {}
    for number in range(COLLECTIONS):
        name = f"idle{number}"
        cluster[number % 2].client.collection(name).create({"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 2}).result
        expected[name] = []
    for round_number in range(2):
        for name in rng.sample(list(expected), COLLECTIONS):
            new = range(10 * round_number, 10 * round_number + 8)
            rng.choice(cluster.peers).client.collection(name).upsert([{"id": i, "vector": [1, i]} for i in new]).result
            expected[name] += new
    compare(cluster, expected)
    held = [peer.open_descriptors() for peer in cluster]
    assert max(held) < DESCRIPTORS * 3 / 4, held
    # Closed shards were not mistaken for failed ones, so no primary stepped down.
    text = "".join(peer.log_text() for peer in cluster)
    assert text.count("stepped_down") == 0
    assert "Too many open files" not in text

    source, target = cluster[0], cluster[1]
    for name in ("idle0", "idle1"):  # the least recently used
        path = f"/collections/{name}/cluster"
        shard = source.client.get(path).result["local_shards"][0]["shard_id"]
        source.client.post(path, {"replicate_shard": {"shard_id": shard, "from_peer_id": source.id, "to_peer_id": target.id}}).result

        def replicated():
            local = target.client.get(path).result["local_shards"]
            return len(local) == 2 and all(one["state"] == "Active" for one in local)
        wait_until(replicated, f"{name} has a second replica", 30)
    compare(cluster, expected)

    assert source.stop(60) == 0
    source.start(60)
    for name in rng.sample(list(expected), 20):
        source.client.collection(name).upsert([{"id": 99, "vector": [1, 1]}]).result
        expected[name] += [99]
    compare(cluster, expected)
    print_result(f"{COLLECTIONS} shards on each peer with a limit of {DESCRIPTORS} descriptors, {held} of them in use")
