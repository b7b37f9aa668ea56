# SPDX-License-Identifier: Apache-2.0
"""Tenant promotion: a tenant's points are migrated to a dedicated shard key while they are written and read."""

import threading

import pytest
from qdrant_client import QdrantClient, models

from support.rest_client import NoResponse
from support.waiting import wait_until

PATH = "/collections/t"
WITH_FALLBACK = {"target": "big", "fallback": "rest"}
TENANT = {"must": [{"key": "tenant", "match": {"value": 7}}]}
PROMOTE = {"replicate_points": {"from_shard_key": "rest", "to_shard_key": "big", "filter": TENANT}}
OTHERS = 3000


@pytest.fixture
def trio(new_cluster):
    return new_cluster(3)


def prepare(cluster, replicas=2, **big):
    """Creates the shard key `rest` with points of ten tenants, and the empty shard key `big`."""
    client = cluster[0].client
    body = {"vectors": {"size": 4, "distance": "Cosine"}, "sharding_method": "custom", "replication_factor": replicas}
    assert client.put(PATH, body).result is True
    assert client.put(PATH + "/shards", {"shard_key": "rest"}).result is True
    assert client.put(PATH + "/index", {"field_name": "tenant", "field_schema": "integer"}, wait="true").status == 200
    for first in range(0, OTHERS, 500):
        points = [point(n, n % 10, 0) for n in range(first, first + 500)]
        assert client.put(PATH + "/points", {"points": points, "shard_key": "rest"}, wait="true").status == 200
    create = {"shard_key": "big", "replication_factor": 1, **big}
    assert client.put(PATH + "/shards", create).result is True


def point(number, tenant, version):
    return {"id": number, "vector": [number % 13 + 1, 1, 2, version % 5], "payload": {"tenant": tenant, "version": version}}


def view(peer):
    """Returns the states of the replicas of `big`, and the transfers."""
    info = peer.client.get(PATH + "/cluster").result
    replicas = info["local_shards"] + info["remote_shards"]
    return {replica["state"] for replica in replicas if replica["shard_key"] == "big"}, info["shard_transfers"]


def count(peer, key, **more):
    return peer.client.post(PATH + "/points/count", {"exact": True, "shard_key": key, **more})


def records(peer, key, filter=None):
    found, offset = {}, None
    while True:
        body = {"limit": 1000, "with_vector": True, "offset": offset, "shard_key": key, "filter": filter}
        page = peer.client.post(PATH + "/points/scroll", body).result
        found.update({one["id"]: (one["payload"], one["vector"]) for one in page["points"]})
        offset = page["next_page_offset"]
        if offset is None:
            return found


def promote(peer):
    assert peer.client.post(PATH + "/cluster", PROMOTE).result is True


class Tenant(threading.Thread):
    """Updates points of tenant 7 with the fallback selector through any peer, and reads each acknowledged change back through any peer."""

    def __init__(self, peers, number, rng):
        super().__init__(daemon=True)
        self.peers, self.rng = list(peers), rng
        self.ids = [10_000 + number * 100 + i for i in range(60)] + [n for n in range(7 + 10 * number, OTHERS, 40)]
        self.known = {n: 0 for n in self.ids if n < OTHERS}
        self.errors, self.changes = [], 0
        self._stop_event = threading.Event()

    def run(self):
        version = 0
        while not self._stop_event.is_set() and not self.errors:
            version += 1
            number = self.rng.choice(self.ids)
            try:
                self.change(number, version)
            except NoResponse as error:
                self.errors.append(f"{number}: {error}")

    def change(self, number, version):
        writer, reader = self.rng.choice(self.peers).client, self.rng.choice(self.peers).client
        draw = self.rng.random()
        if draw < 0.2:
            response = writer.post(PATH + "/points/delete", {"points": [number], "shard_key": WITH_FALLBACK}, wait="true")
            self.known.pop(number, None)
        elif draw < 0.4 and number in self.known:
            body = {"payload": {"version": version}, "points": [number], "shard_key": WITH_FALLBACK}
            response = writer.post(PATH + "/points/payload", body, wait="true")
            self.known[number] = version
        else:
            response = writer.put(PATH + "/points", {"points": [point(number, 7, version)], "shard_key": WITH_FALLBACK}, wait="true")
            self.known[number] = version
        if response.status != 200:
            return self.errors.append(str(response))
        self.changes += 1
        found = reader.post(PATH + "/points", {"ids": [number], "shard_key": WITH_FALLBACK, "with_payload": True})
        seen = [one["payload"]["version"] for one in found.result] if found.status == 200 else str(found)
        wanted = [self.known[number]] if number in self.known else []
        if seen != wanted:
            self.errors.append(f"point {number} has {seen} and not {wanted}")

    def end(self):
        self._stop_event.set()
        self.join(70)
        assert not self.is_alive() and not self.errors, self.errors[:3]
        return self.known


@pytest.fixture
def tenants(seed):
    """`tenants(peers)` writes for the tenant until `end` is called, which returns the expected {id: version}."""
    threads = []

    class All:
        def __init__(self, peers):
            threads.extend(Tenant(peers, number, seed.rng(f"tenant {number}")) for number in range(4))
            for thread in threads:
                thread.start()

        def wait_more(self):
            before = [thread.changes for thread in threads]
            wait_until(lambda: any(t.errors for t in threads) or all(t.changes > b + 20 for t, b in zip(threads, before)),
                       "the tenant writes", 30)

        def end(self):
            return {number: version for thread in threads for number, version in thread.end().items()}
    yield All
    for thread in threads:
        thread._stop_event.set()


def check(cluster, wanted):
    """Asserts that every peer finds exactly these points under the tenant's shard key."""
    for peer in cluster:
        found = records(peer, "big")
        assert {number: payload["version"] for number, (payload, _) in found.items()} == wanted
        assert all(payload["tenant"] == 7 for payload, _ in found.values())
        assert records(peer, WITH_FALLBACK) == found
        # The other tenants' points are unaffected.
        assert count(peer, "rest", filter={"must_not": TENANT["must"]}).result["count"] == OTHERS * 9 // 10


def test_no_write_is_lost_while_a_tenant_is_migrated(trio, tenants, print_result):
    prepare(trio, initial_state="Partial")
    for peer in trio:
        assert view(peer) == ({"Partial"}, [])
        count(peer, "big").expect_error(500, "does not have enough active replicas")
        assert count(peer, WITH_FALLBACK).result["count"] == OTHERS
        assert peer.client.post(PATH + "/points/count", {"exact": True}).result["count"] == OTHERS
    rejected = trio[0].client.put(PATH + "/points", {"points": [point(1, 7, 1)], "shard_key": "big"}, wait="true")
    rejected.expect_error(500, "Failed to apply operation to at least one `Active` replica")
    work = tenants(trio)
    work.wait_more()
    states, listed = [], []

    def watched():
        seen, transfers = view(trio[1])
        states.extend(state for state in seen if states[-1:] != [state])
        listed.extend(transfers)
        return seen == {"Active"} and not transfers
    watched()
    promoting = threading.Thread(target=promote, args=(trio[0],))
    promoting.start()
    wait_until(watched, lambda: f"the key is active: {view(trio[1])}", 60, poll=0.001)
    promoting.join()
    work.wait_more()
    wanted = work.end()
    print_result(f"{len(wanted)} points, states {states}")
    assert [state for state in states if state != "ActiveRead"] == ["Partial", "Active"]
    assert listed and all(one["to_shard_id"] == 2 and one["shard_id"] == 1 and one["sync"] is True for one in listed)
    assert {one["method"] for one in listed} == {"stream_records"}
    check(trio, wanted)


def test_migration_continues_after_its_source_dies(trio, tenants):
    prepare(trio, replicas=3, initial_state="Partial", placement=[trio[0].id])
    for _ in range(10):
        promote(trio[0])
        transfers = view(trio[0])[1]
        if transfers:
            break
        # The migration finished too quickly, so try again with a new key.
        assert trio[0].client.post(PATH + "/shards/delete", {"shard_key": "big"}).result is True
        again = {"shard_key": "big", "replication_factor": 1, "initial_state": "Partial", "placement": [trio[0].id]}
        assert trio[0].client.put(PATH + "/shards", again).result is True
    source = transfers[0]["from"]
    victim = next(peer for peer in trio if peer.id == source)
    victim.kill()
    others = [peer for peer in trio if peer is not victim]
    wait_until(lambda: all(count(peer, WITH_FALLBACK).status == 200 for peer in others if peer.running()), "the others serve", 30)
    victim.start(30)
    trio.wait_formed()
    work = tenants(trio)
    wait_until(lambda: view(trio[1]) == ({"Active"}, []), lambda: f"the key is active: {view(trio[1])}", 90)
    work.wait_more()
    check(trio, work.end())


def test_aborted_migration_leaves_the_points_where_they_were(trio):
    prepare(trio, initial_state="Partial")
    for _ in range(3):
        promote(trio[0])
        transfers = view(trio[0])[1]
        if not transfers:
            break
        abort = {"shard_id": 1, "to_shard_id": 2, "from_peer_id": transfers[0]["from"], "to_peer_id": transfers[0]["to"]}
        response = trio[0].client.post(PATH + "/cluster", {"abort_transfer": abort})
        if response.status == 404:
            break  # the migration has already finished
        assert response.result is True
        assert view(trio[0]) == ({"Dead"}, [])
        assert count(trio[1], WITH_FALLBACK).result["count"] == OTHERS
    if view(trio[0])[0] != {"Active"}:
        # Points deleted after the abort do not come back.
        trio[0].client.post(PATH + "/points/delete", {"points": [7, 17], "shard_key": WITH_FALLBACK}, wait="true").result
        promote(trio[0])
    wait_until(lambda: view(trio[1]) == ({"Active"}, []), lambda: f"the key is active: {view(trio[1])}", 30)
    assert count(trio[2], "big").result["count"] in (OTHERS // 10, OTHERS // 10 - 2)
    assert set(records(trio[2], "big")) == set(records(trio[2], "rest", TENANT))


def test_an_active_key_keeps_its_own_points(new_cluster):
    cluster = new_cluster(1)
    prepare(cluster, replicas=1)
    client = cluster[0].client
    assert client.put(PATH + "/points", {"points": [point(7, 7, 99), point(5000, 7, 1)], "shard_key": "big"}, wait="true").status == 200
    everything = {"replicate_points": {"from_shard_key": "rest", "to_shard_key": "big"}}
    assert client.post(PATH + "/cluster", everything).result is True
    wait_until(lambda: view(cluster[0]) == ({"Active"}, []), "the migration ends", 30)
    found = records(cluster[0], "big")
    assert len(found) == OTHERS + 1 and found[7][0]["version"] == 99
    assert {n: one for n, one in found.items() if n not in (7, 5000)} == \
        {n: one for n, one in records(cluster[0], "rest").items() if n != 7}


def test_invalid_migrations_are_rejected(trio):
    prepare(trio, initial_state="Partial")
    client = trio[0].client
    assert client.put(PATH + "/shards", {"shard_key": "two", "shards_number": 2, "replication_factor": 1}).result is True
    assert client.put(PATH + "/shards", {"shard_key": "copies", "replication_factor": 2}).result is True

    def migrate(source, target):
        return client.post(PATH + "/cluster", {"replicate_points": {"from_shard_key": source, "to_shard_key": target}})
    assert migrate("rest", "rest").status == 422
    migrate("rest", 5).expect_error(400, "Shard key 5 not found")
    migrate("none", "big").expect_error(400, 'Shard key "none" not found')
    migrate("two", "big").expect_error(400, "one shard only")
    migrate("rest", "copies").expect_error(400, "one replica only")
    migrate("rest", "two").expect_error(400, "one replica only")
    migrate("big", "copies").expect_error(400, "one replica only")
    assert client.put(PATH + "/shards", {"shard_key": "x", "initial_state": "Dead"}).status == 400
    assert client.post("/collections/none/cluster", PROMOTE).status == 404
    assert client.put("/collections/auto", {"vectors": {"size": 2, "distance": "Dot"}}).result is True
    assert client.post("/collections/auto/cluster", PROMOTE).status == 400


def test_the_official_client_promotes_a_tenant(trio):
    client = QdrantClient(url=f"http://{trio[0].host}:{trio[0].reserved_http_port}", check_compatibility=False)
    client.create_collection("t", vectors_config=models.VectorParams(size=2, distance=models.Distance.DOT),
                             sharding_method=models.ShardingMethod.CUSTOM)
    client.create_shard_key("t", "rest")
    client.cluster_collection_update("t", models.CreateShardingKeyOperation(create_sharding_key=models.CreateShardingKey(
        shard_key="big", replication_factor=1, initial_state=models.ReplicaState.PARTIAL)))
    both = models.ShardKeyWithFallback(target="big", fallback="rest")
    client.upsert("t", [models.PointStruct(id=n, vector=[n, 1.0], payload={"tenant": n % 2}) for n in range(100)],
                  shard_key_selector=both, wait=True)
    chosen = models.Filter(must=[models.FieldCondition(key="tenant", match=models.MatchValue(value=1))])
    client.cluster_collection_update("t", models.ReplicatePointsOperation(replicate_points=models.ReplicatePoints(
        from_shard_key="rest", to_shard_key="big", filter=chosen)))

    def finished():
        info = client.collection_cluster_info("t")
        return not info.shard_transfers and all(replica.state == models.ReplicaState.ACTIVE for replica in info.local_shards + info.remote_shards)
    wait_until(finished, "the key is active", 30)
    found = client.scroll("t", shard_key_selector=both, limit=100)[0]
    assert [one.id for one in found] == list(range(1, 100, 2)) and {one.shard_key for one in found} == {"big"}
    client.close()
