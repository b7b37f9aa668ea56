# SPDX-License-Identifier: Apache-2.0
"""Concurrent readers and writers: every response reflects one consistent state and includes all acknowledged writes."""

import threading

import pytest

from support.waiting import Deadline

pytestmark = pytest.mark.smoke

SIZE = 16
POINTS = 120
SECONDS = 3


def vector_of(stamp):
    return [float((stamp * (i + 1)) % 997) for i in range(SIZE)]


class Workers:
    """Threads that run until the deadline passes or one of them fails."""

    def __init__(self, client):
        self._client = client
        self._deadline = Deadline(SECONDS)
        self._failures = []
        self._threads = []

    def running(self):
        return not self._deadline.passed() and not self._failures

    def add(self, work, *arguments):
        def guarded():
            try:
                while self.running():
                    work(*arguments)
            except BaseException as failure:  # noqa: BLE001 - re-raised in the test's main thread
                self._failures.append(failure)
            finally:
                self._client.close()
        self._threads.append(threading.Thread(target=guarded))

    def run(self):
        for thread in self._threads:
            thread.start()
        for thread in self._threads:
            thread.join()
        if self._failures:
            raise self._failures[0]


def assert_not_torn(record):
    """Asserts that the vector and the payload of a record come from the same write."""
    assert record["vector"] == vector_of(record["payload"]["stamp"]), record


@pytest.mark.parametrize("shards", [1, 3])
def test_reads_never_see_torn_points(new_collection, seed, shards):
    collection = new_collection({"vectors": {"size": SIZE, "distance": "Dot"}, "shard_number": shards,
                                 "optimizers_config": {"indexing_threshold": 1}, "hnsw_config": {"full_scan_threshold": 10}})
    collection.upsert([{"id": i, "vector": vector_of(i), "payload": {"stamp": i, "writer": i % 3}} for i in range(POINTS)]).result
    workers = Workers(collection.client)
    counters = [0] * 3
    done = {"writes": 0, "reads": 0}

    def write(worker, rng):
        counters[worker] += 1
        stamp = 1000 + counters[worker] * 3 + worker
        ids = [i for i in rng.sample(range(POINTS), 8) if i % 3 == worker] or [worker]
        if rng.random() < 0.15:
            collection.delete(points=ids).result
        collection.upsert([{"id": i, "vector": vector_of(stamp), "payload": {"stamp": stamp, "writer": worker}} for i in ids]).result
        # The next read must see the acknowledged write, because no other thread writes these points.
        for record in collection.retrieve(ids, with_payload=True, with_vector=True).result:
            assert record["payload"]["stamp"] == stamp
            assert_not_torn(record)
        done["writes"] += 1

    def read(rng):
        filter = {"must": [{"key": "writer", "match": {"value": rng.randrange(3)}}]}
        query = vector_of(rng.randrange(2000))
        points = collection.query(query=query, limit=20, filter=filter, with_payload=True, with_vector=True).result["points"]
        assert len({p["id"] for p in points}) == len(points)
        for point in points:
            assert_not_torn(point)
            assert point["payload"]["writer"] == point["id"] % 3
            assert point["score"] == pytest.approx(sum(x * y for x, y in zip(query, point["vector"])), rel=1e-5)
        assert [p["score"] for p in points] == sorted((p["score"] for p in points), reverse=True)
        records = collection.scroll(limit=500, with_vector=True).result["points"]
        assert [r["id"] for r in records] == sorted({r["id"] for r in records})
        for record in records:
            assert_not_torn(record)
        assert collection.count().result["count"] <= POINTS
        done["reads"] += 1

    def change_indexes(rng):
        if rng.random() < 0.5:
            collection.create_index("writer", rng.choice(["integer", "float"])).result
        else:
            collection.drop_index("writer").result
        collection.patch({"hnsw_config": {"m": rng.choice([8, 16, 24])}}).result
        assert collection.info().result["status"] in ("green", "yellow")

    for worker in range(3):
        workers.add(write, worker, seed.rng(f"writer {worker}"))
    for reader in range(3):
        workers.add(read, seed.rng(f"reader {reader}"))
    workers.add(change_indexes, seed.rng("indexes"))
    workers.run()
    assert done["writes"] >= 3 and done["reads"] >= 3
    assert collection.ids() == list(range(POINTS))


def test_collection_is_created_and_deleted_under_load(rest, seed):
    """A request that races with the deletion of its collection either succeeds or reports that the collection does not exist."""
    workers = Workers(rest)
    collection = rest.collection("coming-and-going")
    rounds = [0]

    def create_and_delete():
        assert collection.create({"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 2}).status in (200, 409)
        collection.upsert([{"id": i, "vector": [i, 1]} for i in range(20)])
        assert collection.drop().result in (True, False)
        rounds[0] += 1

    def send_requests(rng):
        responses = (collection.query(query=[1, 0], limit=5), collection.scroll(), collection.count(), collection.info(),
                     collection.upsert([{"id": rng.randrange(50), "vector": [1, 1]}]), rest.get("/collections"))
        for response in responses:
            # The status is 503 while the collection is closing. A retry then gets 404.
            assert response.status in (200, 404, 503), str(response)
            if response.status == 404:
                assert "Collection `coming-and-going` doesn't exist!" in response.error
    workers.add(create_and_delete)
    for worker in range(3):
        workers.add(send_requests, seed.rng(str(worker)))
    workers.run()
    assert rounds[0] >= 2
    collection.drop()


def test_concurrent_writes_to_one_point_are_serialized(points):
    """The final vector and payload of the point both come from the last write of one writer."""
    workers = Workers(points.client)
    last = [0] * 4
    points.upsert([{"id": 1, "vector": [0, 0, 0, 0], "payload": {"by": 0, "n": 0}}]).result

    def write(worker):
        number = last[worker] + 1
        points.upsert([{"id": 1, "vector": [worker, number % 1000, worker, 1], "payload": {"by": worker, "n": number}}]).result
        last[worker] = number
    for worker in range(4):
        workers.add(write, worker)
    workers.run()
    record = points.point(1).result
    by, number = record["payload"]["by"], record["payload"]["n"]
    assert number == last[by]
    assert record["vector"] == [float(by), float(number % 1000), float(by), 1.0]
