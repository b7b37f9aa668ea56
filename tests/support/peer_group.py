# SPDX-License-Identifier: Apache-2.0
"""A group of peers that form one cluster, with helpers that wait for cluster-wide conditions."""

from support.peer_process import PeerProcess
from support.rest_client import NoResponse
from support.waiting import wait_until

FORMING_SECONDS = 30.0


class PeerGroup:
    """`make` creates a PeerProcess (see tests/cluster/conftest.py). The options are passed to every peer."""

    def __init__(self, make, count=0, **options):
        self._make = make
        self._options = options
        self.peers = []
        if count:
            self.form(count)

    def __getitem__(self, index):
        return self.peers[index]

    def __iter__(self):
        return iter(self.peers)

    def __len__(self):
        return len(self.peers)

    # -- life cycle ---------------------------------------------------------------------------

    def add(self, **options):
        """Adds a peer that bootstraps from the first one, without starting it."""
        merged = {"bootstrap": [self.peers[0].p2p_uri] if self.peers else [], **self._options, **options}
        peer = self._make(kind=merged.pop("kind", PeerProcess), **merged)
        self.peers.append(peer)
        return peer

    def form(self, count):
        self.add().start(FORMING_SECONDS)
        for _ in range(count - 1):
            self.add().launch()
        for peer in self.peers[1:]:
            peer.wait_ready(FORMING_SECONDS)
        return self.wait_formed()

    def running(self):
        return [peer for peer in self.peers if peer.running()]

    def forget(self, peer):
        """Removes a peer that is no longer a cluster member from the group."""
        self.peers.remove(peer)

    # -- conditions ---------------------------------------------------------------------------

    def wait_formed(self, peers=None, members=None, seconds=FORMING_SECONDS):
        """Waits until all `peers` (default: all running) are voters and agree on the members, the leader and the term."""
        peers = self.running() if peers is None else list(peers)
        expected = len(self.peers) if members is None else members

        def agreed():
            views = []
            for peer in peers:
                peer.assert_running()
                try:
                    views.append(peer.cluster())
                except NoResponse:
                    return False
            first = views[0]["raft_info"]
            return all(
                view["peers"] == views[0]["peers"] and len(view["peers"]) == expected
                and view["raft_info"]["leader"] == first["leader"] and view["raft_info"]["term"] == first["term"]
                and view["raft_info"]["role"] in ("Leader", "Follower") and view["raft_info"]["is_voter"]
                for view in views) and str(first["leader"]) in views[0]["peers"]
        wait_until(agreed, lambda: f"{expected} members agree: {self.describe(peers)}", seconds, poll=0.03)
        return self

    def wait_leader(self, peers=None, other_than=None, seconds=20.0):
        """Waits until all `peers` agree on a leader, and returns it."""
        peers = self.running() if peers is None else list(peers)

        def known():
            try:
                leaders = {peer.raft()["leader"] for peer in peers}
            except NoResponse:
                return None
            if len(leaders) != 1 or not all(leaders):
                return None
            found = [peer for peer in peers if peer.id in leaders and peer is not other_than]
            return found[0] if found and found[0].raft()["role"] == "Leader" else None
        return wait_until(known, lambda: f"one leader: {self.describe(peers)}", seconds, poll=0.02)

    def followers(self):
        leader = self.wait_leader()
        return [peer for peer in self.running() if peer is not leader]

    def wait_equal(self, peers=None, seconds=20.0):
        """Waits until all `peers` have applied the same index, then asserts that their metadata is identical."""
        peers = self.running() if peers is None else list(peers)

        def states():
            found = [peer.metadata_state() for peer in peers]
            return found if len({index for index, _ in found}) == 1 else None
        found = wait_until(states, lambda: f"one applied index: {self.describe(peers)}", seconds, poll=0.03)
        assert len(set(found)) == 1, f"equal index, different metadata: {found}"
        lists = [(peer.collections(), peer.client.get("/cluster/metadata/keys").result, peer.cluster()["peers"]) for peer in peers]
        assert all(one == lists[0] for one in lists), lists
        return found[0]

    @staticmethod
    def describe(peers):
        lines = []
        for peer in peers:
            try:
                view = peer.cluster()
                lines.append(f"{peer.directory.name}: id {view['peer_id']} members {sorted(view['peers'])} {view['raft_info']}")
            except (NoResponse, AssertionError) as error:
                lines.append(f"{peer.directory.name}: {error}")
        return "\n  ".join(["", *lines])
