# SPDX-License-Identifier: Apache-2.0
"""An idle peer on two CPUs has few threads, because its components share the pools of the process."""

import contextlib
import os
from collections import Counter
from pathlib import Path

from support.peer_process import PeerProcess
from support.waiting import wait_until

THREADS_MAX = 36
# gRPC and jemalloc may size themselves by the CPUs of the machine and not of the process. They count as on a machine with two CPUs.
LIBRARY_THREADS_MAX = {"default-executo": 1, "resolver-execut": 1, "event_engine": 3, "nexting_thread": 2, "grpc_global_tim": 1,
                       "timer_manager": 1, "jemalloc_bg_thd": 2}


class OnTwoCpus(PeerProcess):
    prefix = ("taskset", "--cpu-list", ",".join(str(cpu) for cpu in sorted(os.sched_getaffinity(0))[:2]))


def threads_by_name(peer):
    names: Counter[str] = Counter()
    for thread in Path(f"/proc/{peer.process.pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            names[(thread / "comm").read_text().strip()] += 1
    return {name: min(count, LIBRARY_THREADS_MAX.get(name, count)) for name, count in names.items()}


def test_idle_peer_has_few_threads(new_cluster, print_result):
    cluster = new_cluster(3, kind=OnTwoCpus)
    collection = cluster[0].client.collection("c")
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 6, "replication_factor": 2}).result
    assert collection.upsert([{"id": number, "vector": [1, number]} for number in range(100)]).result
    for peer in cluster:
        assert len(peer.client.collection("c").ids()) == 100

    # A pool ends its surplus threads after ten idle seconds.
    wait_until(lambda: all(sum(threads_by_name(peer).values()) <= THREADS_MAX for peer in cluster),
               lambda: f"no peer has more than {THREADS_MAX} threads: {[threads_by_name(peer) for peer in cluster]}", 60, poll=0.5)
    print_result(f"threads of an idle peer: {threads_by_name(cluster[0])}")
