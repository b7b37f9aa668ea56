# SPDX-License-Identifier: Apache-2.0
"""Runs a multi-process cluster on this machine for experimenting. Start it with `./dev cluster` and stop it with Ctrl-C."""

import argparse
import contextlib
import shutil
import signal
import sys
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.peer_group import PeerGroup  # noqa: E402
from support.peer_process import PeerProcess, reserve_port  # noqa: E402
from support.server_process import REPOSITORY, StartFailed  # noqa: E402

CLUSTER_DIRECTORY = REPOSITORY / "build" / "cluster"
FIRST_HTTP, FIRST_P2P, STEP = 6333, 6335, 10


class LocalPeer(PeerProcess):
    """A peer whose ports follow from its number, or are free ports. It has its own session, so Ctrl-C reaches only this script."""

    prefix = ("setsid",)

    def __init__(self, directory, number, free_ports, **options):
        self._number, self._free = number, free_ports
        super().__init__(directory, **options)
        # Use the default Raft tick period instead of the short one that tests use.
        del self.settings["QDRANT__CLUSTER__CONSENSUS__TICK_PERIOD_MS"]

    def new_port(self, purpose):
        if self._free:
            return reserve_port()
        return (FIRST_HTTP if purpose == "http" else FIRST_P2P) + STEP * self._number


def describe(group, free_ports):
    leader = group.wait_leader()
    print(f"\n{len(group)} peers, data and logs in {CLUSTER_DIRECTORY}\n")
    print(f"  {'peer':<6} {'id':<18} {'REST':<24} {'p2p':<26} process")
    for peer in group:
        mark = "  <- leader" if peer is leader else ""
        print(f"  {peer.directory.name:<6} {peer.id:<18} {peer.url:<24} {peer.p2p_uri:<26} {peer.process.pid}{mark}")
    first, last = group[0], group[-1]
    print(f"""
Commands to try in another terminal:

  curl -s {first.url}/cluster                       # members, leader, term, commit
  curl -s {first.url}/cluster/telemetry             # the status that each peer reports
  curl -s '{first.url}/telemetry?details_level=1'   # cluster.status.metadata_state is identical on all peers
  curl -X PUT {last.url}/collections/first -H 'Content-Type: application/json' \\
    -d '{{"vectors": {{"size": 4, "distance": "Cosine"}}}}'
  curl -s '{first.url}/collections?linearizable=true'
  kill -9 {leader.process.pid}; curl -s {[p for p in group if p is not leader][0].url + '/cluster' if len(group) > 1 else first.url + '/cluster'}   # the other peers elect a new leader
  tail -f {CLUSTER_DIRECTORY}/*/server.log

Ctrl-C shuts all peers down gracefully; {'their data is then deleted' if free_ports else 'the next start reuses their data (--fresh deletes it)'}.
""", flush=True)


def start(group, count, free_ports):
    for number in range(count):
        group.add(number=number, free_ports=free_ports)
    # Launch all peers at once: returning members need a quorum to become ready, and new ones wait for the first peer.
    for peer in group:
        peer.launch()
    for peer in group:
        peer.wait_ready(60)
    group.wait_formed()


def main():
    parser = argparse.ArgumentParser(prog="./dev cluster", description=__doc__)
    parser.add_argument("count", nargs="?", type=int, default=3, help="number of peers (default 3)")
    parser.add_argument("--fresh", action="store_true", help="delete the data of earlier runs first")
    parser.add_argument("--free-ports", action="store_true",
                        help=f"use free ports instead of {FIRST_HTTP}, {FIRST_HTTP + STEP}, ...; implies --fresh")
    options = parser.parse_args()
    if not 1 <= options.count <= 15:
        parser.error("the number of peers must be between 1 and 15")
    if options.fresh or options.free_ports:
        shutil.rmtree(CLUSTER_DIRECTORY, ignore_errors=True)
    stop_requested = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: stop_requested.set())
    group = PeerGroup(lambda kind, number, **extra: kind(CLUSTER_DIRECTORY / f"peer{number + 1}", number, **extra), kind=LocalPeer)
    status = 0
    try:
        start(group, options.count, options.free_ports)
        describe(group, options.free_ports)
        while not stop_requested.wait(0.5):
            for peer in [one for one in group if not one.running()]:
                print(f"{peer.directory.name} exited; see {peer.log_path}", flush=True)
                group.forget(peer)
    except (StartFailed, AssertionError) as failed:
        print(f"error: {failed}", file=sys.stderr)
        print("If the data is from an earlier cluster with different members, use --fresh to delete it.", file=sys.stderr)
        status = 1
    finally:
        with contextlib.suppress(OSError):  # The terminal may already be closed.
            print("stopping", flush=True)
        for peer in group.running():
            with contextlib.suppress(AssertionError):
                status = peer.stop() or status
        if options.free_ports:  # The data is unusable, because the next run gets other ports.
            shutil.rmtree(CLUSTER_DIRECTORY, ignore_errors=True)
    return status


if __name__ == "__main__":
    sys.exit(main())
