# SPDX-License-Identifier: Apache-2.0
"""Fixtures for clusters of real processes. These tests do not depend on durability, so storage is in RAM where possible."""

import itertools

import pytest

from support.file_systems import directory_in_memory
from support.peer_group import PeerGroup
from support.peer_network import NetworkedPeer, network
from support.peer_process import PeerProcess


@pytest.fixture
def new_peer(new_server, tmp_path):
    """A factory for single peers, used by groups and by tests of failing starts."""
    peers = []
    with directory_in_memory(tmp_path) as directory:
        def make(kind=PeerProcess, **options):
            peers.append(new_server(directory / f"peer{len(peers)}", kind=kind, **options))
            return peers[-1]
        yield make
        # The directory is removed before `new_server` is torn down, and a peer that is still writing would make that fail.
        for peer in peers:
            peer.kill()


@pytest.fixture
def new_cluster(new_peer):
    """`new_cluster(3)` returns a formed cluster of three peers."""
    return lambda count=0, **options: PeerGroup(new_peer, count, **options)


@pytest.fixture
def new_networked_cluster(new_peer):
    """`net, cluster = new_networked_cluster(3)` puts each peer in its own network namespace."""
    opened = []

    def make(count):
        context = network(count)
        net = context.__enter__()
        opened.append(context)
        places = itertools.count()

        def make_peer(kind, **options):
            return new_peer(kind=kind, net=net, place=next(places), **options)
        group = PeerGroup(make_peer, count, kind=NetworkedPeer)
        return net, group

    yield make
    for context in opened:
        context.__exit__(None, None, None)
