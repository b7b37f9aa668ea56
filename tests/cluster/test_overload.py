# SPDX-License-Identifier: Apache-2.0
"""Under more writes than the replicas can take, requests are rejected with Retry-After, and no replica is marked Dead for being slow."""

import threading

from support.replica_digests import wait_replicas_converged
from support.rest_client import RestClient
from support.waiting import Deadline, wait_until

WRITERS = 48
SECONDS = 15
TEXT = "x" * (64 << 10)


def test_throttling_marks_no_replica_dead(new_cluster, print_result):
    cluster = new_cluster(3)
    for peer in cluster:
        assert peer.stop() == 0
        peer.settings["QDRANT__STORAGE__UPDATE_QUEUE_SIZE"] = "2"
    for peer in cluster:
        peer.launch()
    for peer in cluster:
        peer.wait_ready(30)
    cluster.wait_formed()
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1, "replication_factor": 3}
    assert cluster[0].client.put("/collections/c", body).result is True
    end = Deadline(SECONDS)
    statuses, acknowledged, failures = {}, set(), []
    lock = threading.Lock()

    def write(number):
        peer = cluster[number % 3]
        client = RestClient(peer.host, peer.http_port, timeout=90)
        batch = number
        while not end.passed():
            points = [{"id": batch * 8 + i, "vector": [1, 1], "payload": {"text": TEXT}} for i in range(8)]
            response = client.put("/collections/c/points", {"points": points})
            with lock:
                statuses[response.status] = statuses.get(response.status, 0) + 1
                if response.status == 200:
                    acknowledged.update(range(batch * 8, batch * 8 + 8))
                elif response.status not in (429, 503) or "retry-after" not in {name.lower() for name in response.headers}:
                    failures.append(str(response)[:300])
            batch += WRITERS
        client.close()
    writers = [threading.Thread(target=write, args=(number,), daemon=True) for number in range(WRITERS)]
    for writer in writers:
        writer.start()
    states = set()

    def finished():
        view = cluster[0].client.get("/collections/c/cluster").result
        states.update(replica["state"] for replica in view["local_shards"] + view["remote_shards"])
        return not any(writer.is_alive() for writer in writers)
    wait_until(finished, "the writers finish", SECONDS + 90, poll=0.1)
    print_result(f"{sum(statuses.values())} writes of 512 KiB: {statuses}")
    assert not failures, failures[:3]
    assert states == {"Active"}
    wait_replicas_converged(cluster, "c", replicas=3)
    assert cluster[1].client.post("/collections/c/points/count", {"exact": True}).result["count"] >= len(acknowledged)
