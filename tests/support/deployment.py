# SPDX-License-Identifier: Apache-2.0
"""A cluster that changes as a test follows a guide, with the expected contents of its collections and a background workload."""

import itertools
import threading

import numpy
from qdrant_client import QdrantClient, models

from support.peer_group import PeerGroup
from support.peer_process import PeerProcess
from support.rest_client import NoResponse
from support.waiting import SLOWDOWN, wait_until

SIZE = 300


def vectors_for(ids):
    """Returns a deterministic vector for each id."""
    return {i: numpy.random.default_rng(i).standard_normal(SIZE).round(4).tolist() for i in ids}


class ConfigFilePeer(PeerProcess):
    """A peer that reads the guide's cluster settings from the default configuration file instead of the environment."""

    def __init__(self, directory, **options):
        super().__init__(directory, **options)
        self.settings = {name: value for name, value in self.settings.items() if not name.startswith("QDRANT__CLUSTER")}
        file = self.directory / "config" / "config.yaml"
        file.parent.mkdir()
        file.write_text(f"cluster:\n  enabled: true\n  p2p:\n    port: {self.p2p_port}\n  consensus:\n    tick_period_ms: 100\n")


class Deployment:
    """A changing set of peers, and the point ids that each collection must contain."""

    def __init__(self, directory):
        self._directory = directory
        self._numbers = itertools.count(1)
        self._peers = []
        self._clients = {}
        self.group = PeerGroup(self._make)
        self.ids = {}

    def _make(self, kind=PeerProcess, **options):
        self._peers.append(kind(self._directory / f"node{next(self._numbers)}", **options))
        return self._peers[-1]

    def end(self):
        for client in self._clients.values():
            client.close()
        for peer in self._peers:
            peer.kill()

    def client(self, peer=None):
        """Returns the official client for a peer, by default for the first running one."""
        peer = peer or self.group.running()[0]
        if peer.url not in self._clients:
            self._clients[peer.url] = QdrantClient(url=peer.url, timeout=int(60 * SLOWDOWN))
        return self._clients[peer.url]

    def join(self, member):
        """Starts an empty peer that bootstraps from `member`."""
        peer = self.group.add(bootstrap=[member.p2p_uri]).start(30)
        self.group.wait_formed()
        return peer

    # -- replicas -----------------------------------------------------------------------------

    def replicas(self, name, peer=None):
        """Returns {shard: {peer id: state}} as seen by one peer."""
        view = self.client(peer).collection_cluster_info(name)
        shards = {}
        for replica in view.local_shards:
            shards.setdefault(replica.shard_id, {})[view.peer_id] = replica.state.value
        for replica in view.remote_shards:
            shards.setdefault(replica.shard_id, {})[replica.peer_id] = replica.state.value
        return shards

    def shards_of(self, name, peer_id):
        """Returns the shards that have a replica on the peer."""
        return sorted(shard for shard, replicas in self.replicas(name).items() if peer_id in replicas)

    def local_points(self, name, peer):
        """Returns {shard: point count} for the peer's local replicas."""
        return {replica.shard_id: replica.points_count for replica in self.client(peer).collection_cluster_info(name).local_shards}

    def wait_replicas_active(self, name, replicas, seconds=60):
        """Waits until every peer sees the given total number of replicas, all Active, and no transfer."""
        def all_active():
            for peer in self.group.running():
                try:
                    view = peer.client.get(f"/collections/{name}/cluster")
                except NoResponse:
                    return False
                if view.status != 200 or view.result["shard_transfers"]:
                    return False
                states = [replica["state"] for replica in view.result["local_shards"] + view.result["remote_shards"]]
                if len(states) != replicas or set(states) != {"Active"}:
                    return False
            return True
        wait_until(all_active, lambda: f"{replicas} Active replicas of {name}: {self._describe(name)}", seconds, poll=0.05)

    def _describe(self, name):
        return [str(peer.client.get(f"/collections/{name}/cluster")) for peer in self.group.running()]

    def move(self, name, shard, source, target):
        move = models.MoveShard(shard_id=shard, from_peer_id=source.id, to_peer_id=target.id)
        return self.client().cluster_collection_update(name, models.MoveShardOperation(move_shard=move))

    def replicate(self, name, shard, source, target):
        replica = models.ReplicateShard(shard_id=shard, from_peer_id=source.id, to_peer_id=target.id)
        return self.client().cluster_collection_update(name, models.ReplicateShardOperation(replicate_shard=replica))

    # -- points -------------------------------------------------------------------------------

    def upload(self, name, ids, peer):
        points = [models.PointStruct(id=i, vector=vector, payload={"n": i}) for i, vector in vectors_for(ids).items()]
        for begin in range(0, len(points), 100):
            done = self.client(peer).upsert(name, points[begin:begin + 100], wait=True)
            assert done.status == models.UpdateStatus.COMPLETED
        self.ids.setdefault(name, set()).update(ids)

    def check(self, name, peers=None):
        """Verifies by count, retrieval and search that every peer serves exactly the acknowledged points."""
        expected = self.ids[name]
        sample = sorted(expected)[::max(1, len(expected) // 5)]
        for peer in peers or self.group.running():
            client = self.client(peer)
            assert client.count(name, exact=True).count == len(expected), peer.directory.name
            assert {record.id for record in client.retrieve(name, list(expected), with_payload=False)} == expected
            for i, vector in vectors_for(sample).items():
                best = client.query_points(name, query=vector, limit=1, with_payload=True).points[0]
                assert best.id == i and best.payload == {"n": i} and best.score > 0.999


class BackgroundWorkload(threading.Thread):
    """A background thread that writes, reads and searches through one peer. Every request must succeed."""

    def __init__(self, deployment, name, peer):
        super().__init__(daemon=True)
        self._deployment, self._name, self._peer = deployment, name, peer
        self._next = max(deployment.ids[name]) + 1
        self._stop_event = threading.Event()
        self.written = 0
        self.failure = None

    def __enter__(self):
        self.start()
        self.wait_more()
        return self

    def __exit__(self, kind, *_):
        self._stop_event.set()
        self.join(60 * SLOWDOWN)
        if kind is None:
            assert not self.is_alive() and self.failure is None, self.failure

    def wait_more(self, count=20):
        """Waits until `count` more points have been written and read back."""
        target = self.written + count
        wait_until(lambda: self.failure or self.written >= target, lambda: f"{target} points, not {self.written}", 30)
        assert self.failure is None, self.failure

    def run(self):
        client = self._deployment.client(self._peer)
        try:
            while not self._stop_event.is_set():
                i, vector = next(iter(vectors_for([self._next]).items()))
                client.upsert(self._name, [models.PointStruct(id=i, vector=vector, payload={"n": i})], wait=True)
                self._deployment.ids[self._name].add(i)
                assert client.retrieve(self._name, [i])[0].payload == {"n": i}
                assert client.query_points(self._name, query=vector, limit=1).points[0].id == i
                self._next += 1
                self.written += 1
        except Exception as error:  # noqa: BLE001: reported by the test step
            self.failure = f"{error!r}: {error}"
