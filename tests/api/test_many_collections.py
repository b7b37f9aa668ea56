# SPDX-License-Identifier: Apache-2.0
"""More collections than the file descriptor limit allows to be open: idle shards are closed and reopened transparently."""

import shutil
import threading

from support.server_process import ServerProcess
from support.waiting import wait_until

DESCRIPTORS = 512
COLLECTIONS = 300
THREADS = 4
STEPS = 250  # per thread


class FewDescriptors(ServerProcess):
    prefix = ("prlimit", f"--nofile={DESCRIPTORS}:{DESCRIPTORS}")


class Worker:
    """A thread that creates, writes, reads, indexes and deletes its own collections, and tracks their expected contents."""

    def __init__(self, client, number, rng):
        self.client = client
        self.number = number
        self.rng = rng
        self.created_count = 0
        self.model = {}  # name -> {id: n}
        self.indexed = set()
        self.failure = None

    def run(self, steps, collections):
        try:
            while len(self.model) < collections:
                self.create()
            for _ in range(steps):
                self.step()
        except Exception as failure:  # re-raised in the test's main thread
            self.failure = failure

    def create(self):
        name = f"few{self.number}_{self.created_count}"
        self.created_count += 1
        assert self.client.collection(name).create({"vectors": {"size": 2, "distance": "Dot"}}).result is True
        self.model[name] = {}

    def step(self):
        name = self.rng.choice(list(self.model))
        collection, points = self.client.collection(name), self.model[name]
        kind = self.rng.random()
        if kind < 0.4:
            new = {self.rng.randrange(50): self.rng.randrange(1000) for _ in range(3)}
            collection.upsert([{"id": i, "vector": [1, i], "payload": {"n": n}} for i, n in new.items()],
                              wait=self.rng.random() < 0.8).result
            points.update(new)
        elif kind < 0.5:
            victims = list(points)[:2] or [0]
            collection.delete(points=victims).result
            for victim in victims:
                points.pop(victim, None)
        elif kind < 0.55:
            collection.create_index("n", "integer").result
            self.indexed.add(name)
        elif kind < 0.6:
            collection.drop().result
            del self.model[name]
            self.indexed.discard(name)
            self.create()
        elif kind < 0.8:
            found = collection.query(query=[0, 1], limit=100).result["points"]
            # The last write may not be applied yet if it was sent with wait=false.
            assert len(found) <= 50
        else:
            assert collection.info().result["status"] in ("green", "yellow")

    def verify(self, client):
        for name, points in self.model.items():
            collection = client.collection(name)
            wait_until(lambda: collection.info().result["update_queue"]["length"] == 0, f"the update queue of {name} is empty", 30)
            found = {record["id"]: record["payload"]["n"] for record in collection.scroll_all()}
            assert found == points, name
            wait_until(lambda: collection.info().result["status"] == "green", f"{name} is green", 30)
            info = collection.info().result
            assert info["points_count"] == len(points), name
            assert ("n" in info["payload_schema"]) == (name in self.indexed), name


def test_more_collections_than_descriptors(new_server, seed, print_result):
    assert shutil.which("prlimit"), "this test requires prlimit from util-linux"
    server = new_server(kind=FewDescriptors, durability="os").start()
    workers = [Worker(server.client, number, seed.rng(f"thread{number}")) for number in range(THREADS)]
    threads = [threading.Thread(target=worker.run, args=(STEPS, COLLECTIONS // THREADS)) for worker in workers]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    for worker in workers:
        if worker.failure:
            raise worker.failure
    server.assert_running()
    open_descriptors = server.open_descriptors()
    assert open_descriptors < DESCRIPTORS * 3 / 4, "a quarter of the descriptors must remain free for connections"
    assert len(server.client.get("/collections").result["collections"]) == COLLECTIONS
    for worker in workers:
        worker.verify(server.client)
    assert server.stop(120) == 0
    assert "Too many open files" not in server.log_text()
    server.start(60)
    for worker in workers:
        worker.client = server.client
        worker.verify(server.client)
    server.kill()
    server.start(60)
    for worker in workers:
        worker.verify(server.client)
    print_result(f"{COLLECTIONS} collections with a limit of {DESCRIPTORS} descriptors, {open_descriptors} of them in use")
