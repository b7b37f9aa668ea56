# SPDX-License-Identifier: Apache-2.0
"""Writer threads for crash tests, which record what the server acknowledged."""

import copy
import itertools
import threading
import uuid

from support.rest_client import NoResponse
from support.write_record import ABSENT, WriteRecord

OWNERS = 4
POINTS_PER_OWNER = 60
GROUPS = 5


def vector_of(stamp, size):
    """Derives a vector from the stamp, so that a torn vector is detected. All values are exact in single precision."""
    return [float(stamp % 16_000_000)] + [float((stamp * (31 + i) + i * 7) % 1021) for i in range(size - 1)]


class Target:
    """A collection that the writers write to."""

    def __init__(self, name, vectors, shards):
        self.record = WriteRecord(name)
        self.name = name
        self.vectors = vectors
        # These settings keep checkpoints, log truncation, HNSW builds and vacuum running. The first vector is stored on disk.
        self.body = {"vectors": {n: {"size": s, "distance": "Dot", "on_disk": n == min(vectors)} for n, s in vectors.items()},
                     "shard_number": shards,
                     "hnsw_config": {"m": 6, "ef_construct": 16, "full_scan_threshold": 10},
                     "optimizers_config": {"flush_interval_sec": 1, "indexing_threshold": 1, "vacuum_min_vector_number": 100,
                                           "deleted_threshold": 0.05}}
        if set(vectors) == {""}:
            self.body["vectors"] = self.body["vectors"][""]

    def create(self, client):
        collection = client.collection(self.name)
        assert collection.create(self.body).result is True
        collection.create_index("owner", "integer").result
        collection.create_index("group", "integer").result

    def vector(self, stamp):
        made = {name: vector_of(stamp, size) for name, size in self.vectors.items()}
        return made[""] if set(made) == {""} else made

    def read_all(self, client):
        """Returns {id: state} for all points of the collection, asserting that no id is returned twice."""
        found = {}
        for record in client.collection(self.name).scroll_all(page=500, with_payload=True, with_vector=True):
            assert record["id"] not in found, f"{self.name}: point {record['id']} was returned twice"
            found[record["id"]] = {"vector": record["vector"], "payload": record["payload"]}
        return found


def two_targets():
    return [Target("plain", {"": 12}, 1), Target("named", {"a": 8, "b": 4}, 3)]


class Writers:
    """Runs OWNERS threads, each of which modifies only its own points. A unique stamp distinguishes every write."""

    def __init__(self, targets, seed):
        self.targets = targets
        self._seed = seed
        self._stamps = itertools.count(1)
        self._rounds = itertools.count()
        self.failures = []

    def start(self, server):
        """Writes until the server stops responding or `stop` is called."""
        self._stop = threading.Event()
        self._chosen = self.targets
        round_number = next(self._rounds)
        self._threads = [threading.Thread(target=self._guarded, args=(server.client, owner, round_number), daemon=True)
                         for owner in range(OWNERS)]
        for thread in self._threads:
            thread.start()

    def exclude(self, target):
        """Stops writing to `target`."""
        self._chosen = [other for other in self.targets if other is not target]

    def stop(self):
        self._stop.set()
        for thread in self._threads:
            thread.join()
        assert not self.failures, self.failures[0]

    def acknowledged(self):
        return sum(target.record.acknowledged_requests for target in self.targets)

    def _guarded(self, client, owner, round_number):
        try:
            self._write(client, owner, self._seed.rng(f"writer {owner} round {round_number}"))
        except NoResponse:
            pass
        except BaseException as failure:  # noqa: BLE001 - reported by stop()
            self.failures.append(failure)
        finally:
            client.close()

    def _ids(self, owner):
        numbers = [owner + OWNERS * i for i in range(POINTS_PER_OWNER)]
        return numbers + [str(uuid.UUID(int=(owner << 64) + i)) for i in range(POINTS_PER_OWNER // 4)]

    def _write(self, client, owner, rng):
        ids = self._ids(owner)
        while not self._stop.is_set():
            target = rng.choice(self._chosen)
            method, tail, body, states = self._operation(target, owner, ids, rng)
            if not states:
                continue
            target.record.begin(states)
            try:
                response = client.request(method, f"/collections/{target.name}{tail}", body, wait=rng.random() < 0.8)
            except NoResponse:
                target.record.unacknowledged()
                raise
            if response.status == 200:
                target.record.acknowledge(states)
            else:
                self.on_rejection(response)

    def on_rejection(self, response):
        raise AssertionError(f"a write failed: {response}")

    def _operation(self, target, owner, ids, rng):
        """Returns (method, path, body, resulting states) of a random update."""
        existing = {i: s for i in ids if (s := target.record.state(i)) is not ABSENT}
        stamp = next(self._stamps)
        draw = rng.random()
        if draw < 0.5 or not existing:
            points, states = [], {}
            for point in rng.sample(ids, rng.randint(1, 6)):
                payload = {"stamp": stamp, "owner": owner, "group": rng.randrange(GROUPS), "text": "x" * rng.randrange(200)}
                states[point] = {"vector": target.vector(stamp), "payload": payload}
                points.append({"id": point, **states[point]})
            return "PUT", "/points", {"points": points}, states
        sample = rng.sample(sorted(existing, key=str), min(len(existing), rng.randint(1, 4)))
        if draw < 0.6:
            return "POST", "/points/delete", {"points": sample}, {i: ABSENT for i in sample}
        if draw < 0.67:
            group = rng.randrange(GROUPS)
            deleted = {i: ABSENT for i, s in existing.items() if s["payload"].get("group") == group and s["payload"].get("owner") == owner}
            both = [{"key": "owner", "match": {"value": owner}}, {"key": "group", "match": {"value": group}}]
            return "POST", "/points/delete", {"filter": {"must": both}}, deleted
        if draw < 0.73:
            group = rng.randrange(GROUPS)
            chosen = [i for i, s in existing.items() if s["payload"].get("group") == group and s["payload"].get("owner") == owner]
            both = {"must": [{"key": "owner", "match": {"value": owner}}, {"key": "group", "match": {"value": group}}]}
            if rng.random() < 0.5:
                states = self._changed(existing, chosen, {"mark": stamp})
                return "POST", "/points/payload", {"payload": {"mark": stamp}, "filter": both}, states
            return "POST", "/points/payload/delete", {"keys": ["mark"], "filter": both}, self._without_mark(existing, chosen)
        if draw < 0.77 and "b" in target.vectors:
            states = {i: {**existing[i], "vector": {n: v for n, v in existing[i]["vector"].items() if n != "b"}} for i in sample}
            return "POST", "/points/vectors/delete", {"vector": ["b"], "points": sample}, states
        if draw < 0.8:
            return "POST", "/points/payload", {"payload": {"mark": stamp}, "points": sample}, self._changed(existing, sample, {"mark": stamp})
        if draw < 0.86:
            new = {"owner": owner, "only": stamp}
            return "PUT", "/points/payload", {"payload": new, "points": sample}, {i: {**existing[i], "payload": new} for i in sample}
        if draw < 0.9:
            return "POST", "/points/payload/delete", {"keys": ["mark"], "points": sample}, self._without_mark(existing, sample)
        vector = target.vector(stamp)
        return ("PUT", "/points/vectors", {"points": [{"id": i, "vector": vector} for i in sample]},
                {i: {**existing[i], "vector": vector} for i in sample})

    @staticmethod
    def _without_mark(existing, sample):
        states = copy.deepcopy({i: existing[i] for i in sample})
        for state in states.values():
            state["payload"].pop("mark", None)
        return states

    @staticmethod
    def _changed(existing, sample, extra):
        return {i: {**existing[i], "payload": {**existing[i]["payload"], **extra}} for i in sample}


def verify(client, targets, rng):
    """Compares the server with the record, and the different read APIs with each other. Returns the violations."""
    violations = []
    for target in targets:
        found = target.read_all(client)
        violations += target.record.compare(found)
        violations += _compare_reads(client.collection(target.name), target, found, rng)
    return violations


def _compare_reads(collection, target, found, rng):
    violations = []

    def check(what, got, expected):
        if got != expected:
            violations.append(f"{target.name}: {what}: {got}, expected {expected}")
    check("count", collection.count().result["count"], len(found))
    owner = rng.randrange(OWNERS)
    filter = {"must": [{"key": "owner", "match": {"value": owner}}]}
    matching = sorted((i for i, s in found.items() if s["payload"].get("owner") == owner), key=_id_order)
    check("filtered scroll", collection.ids(filter), matching)
    check("filtered count", collection.count(filter=filter).result["count"], len(matching))
    using = rng.choice(sorted(target.vectors))
    query = [float(rng.randrange(3)) for _ in range(target.vectors[using])]

    def vector(state):
        return state["vector"] if isinstance(state["vector"], list) else state["vector"].get(using)
    scores = {i: sum(x * y for x, y in zip(query, vector(s))) for i, s in found.items() if vector(s)}
    for params in ({"exact": True}, {}):
        hits = collection.query(query=query, using=using, limit=len(found) + 10, params=params).result["points"]
        wrong = [h for h in hits if h["id"] not in scores or abs(h["score"] - scores[h["id"]]) > 1e-5 * max(1.0, abs(scores[h["id"]]))]
        if wrong:
            violations.append(f"{target.name}: wrong hits with {params}: {wrong[:3]}")
        if params:
            check("points found by exact search", sorted((h["id"] for h in hits), key=_id_order), sorted(scores, key=_id_order))
    return violations


def _id_order(point):
    return (isinstance(point, str), point)
