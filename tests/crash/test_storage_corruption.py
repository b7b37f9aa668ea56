# SPDX-License-Identifier: Apache-2.0
"""Storage corruption: every kind of file has bits flipped or pages zeroed, or is truncated, swapped, replaced or deleted.

Directories of shards and collections are also removed, emptied, swapped or overwritten.

Every response from a corrupt collection must be correct or an error, and all other collections must be intact. If the file belongs to no
collection, as metadata files do, the server either refuses to start and gives a reason, or serves everything correctly. No corruption may
make the server forget a collection or delete a shard's directory.

QDRANTD_CORRUPTIONS sets the number of corruptions.
"""

import collections
import os
import re
import shutil
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from support.corruption import FileCorruption, DirectoryCorruption, files_by_kind, shard_directories
from support.file_systems import directory_in_memory
from support.rest_client import NoResponse
from support.server_process import ServerProcess, StartFailed
from support.waiting import WaitTimeout, wait_until

# About two thirds of the corruptions hit storage that was shut down cleanly and restarted. The rest hit storage after a SIGKILL, storage
# that was never restarted, or whole directories.
CORRUPTIONS = int(os.environ.get("QDRANTD_CORRUPTIONS", "500"))
POINTS = 400
SIZE = 16
COLLECTIONS = {"graph": 1, "sharded": 2, "other": 1}
REASON = re.compile(r"^Error: \S.*", re.MULTILINE)
QUERY = [float((i * 5) % 7) for i in range(SIZE)]


def vector_of(point):
    return [float((point * (i + 3) + i * i) % 101) for i in range(SIZE)]


def payload_of(point):
    return {"n": point, "k": f"key{point % 10}", "text": f"{point}-" * 30}


def fill(server):
    """Creates and fills all collections. Returns the collection that owns each subdirectory."""
    owners = {}
    known = set(p for p in server.storage.rglob("*") if p.is_dir())
    for name, shards in COLLECTIONS.items():
        collection = server.client.collection(name)
        collection.create({"vectors": {"size": SIZE, "distance": "Dot"}, "shard_number": shards,
                           "hnsw_config": {"full_scan_threshold": 10}, "optimizers_config": {"indexing_threshold": 1}}).result
        collection.create_index("n", "integer").result
        for start in range(0, POINTS, 100):
            collection.upsert([{"id": i, "vector": vector_of(i), "payload": payload_of(i)} for i in range(start, start + 100)]).result
        now = set(p for p in server.storage.rglob("*") if p.is_dir())
        for path in now - known:
            owners[path.relative_to(server.storage)] = name
        known = now
    for name in COLLECTIONS:
        info = server.client.collection(name).info
        wait_until(lambda: info().result["status"] == "green", "indexing is done", 30)
    return owners


def make_fresh(directory):
    """Creates storage that was shut down cleanly and never restarted. Returns the server and the owners of its subdirectories."""
    server = ServerProcess(directory, durability="os").start()
    owners = fill(server)
    assert server.stop() == 0
    return server, owners


def make_original(directory):
    """Creates storage that was shut down cleanly and restarted twice. Returns its path and the owners of its subdirectories."""
    server, owners = make_fresh(directory)
    server.start()
    for name in COLLECTIONS:
        # Write after the first restart, to get new versions of points and log entries after the last checkpoint.
        server.client.collection(name).upsert([{"id": i, "vector": vector_of(i), "payload": payload_of(i)} for i in range(0, POINTS, 3)]).result
    assert server.stop() == 0
    server.start()
    for name in COLLECTIONS:
        assert check_collection(server.client.collection(name), name) == ([], []), "the storage must be intact before it is corrupted"
    assert server.stop() == 0
    return server.storage, owners


def make_killed(directory):
    """Like make_original, but kills the server after durable, acknowledged writes that exist only in the write-ahead logs."""
    storage, owners = make_original(directory)
    server = ServerProcess(directory, durability="disk").start()
    for name in COLLECTIONS:
        collection = server.client.collection(name)
        for start in range(0, POINTS, 40):
            collection.upsert([{"id": i, "vector": vector_of(i), "payload": payload_of(i)} for i in range(start, start + 40)]).result
        collection.delete(points=[7]).result
        collection.upsert([{"id": 7, "vector": vector_of(7), "payload": payload_of(7)}]).result
        collection.set_payload({"extra": 1}, points=[8]).result
        collection.overwrite_payload(payload_of(8), points=[8]).result
    server.kill()
    return storage, owners


def owner_of(relative, owners):
    # The file `<collection directory>.shards` lies next to the directory that it describes.
    if relative.suffix == ".shards":
        return owners[relative.with_suffix("")]
    for parent in relative.parents:
        if parent in owners:
            return owners[parent]
    return None


EXPECTED_SCORES = {i: sum(x * y for x, y in zip(QUERY, vector_of(i))) for i in range(POINTS)}
BEST = sorted(EXPECTED_SCORES.values(), reverse=True)


class ServerError(Exception):
    """The server returned an error, as opposed to a wrong result."""


def result_of(response):
    if response.status != 200:
        assert 400 <= response.status < 600 and response.error, str(response)
        raise ServerError(response.error)
    return response.result


def read_points(collection):
    records, offset = [], None
    while True:
        body = {"limit": 150, "with_payload": True, "with_vector": True}
        if offset is not None:
            body["offset"] = offset
        result = result_of(collection.scroll(**body))
        records += result["points"]
        offset = result["next_page_offset"]
        if offset is None:
            return records


def check_collection(collection, name):
    """Reads a collection in several ways and returns (wrong results, errors)."""
    wrong, errors = [], []

    def check(what, read, is_correct):
        try:
            got = read()
        except ServerError as rejected:
            errors.append(f"{name}: {what}: {rejected}")
            return
        if not is_correct(got):
            wrong.append(f"{name}: {what}: {str(got)[:300]}")
    everything = [{"id": i, "payload": payload_of(i), "vector": vector_of(i)} for i in range(POINTS)]
    check("scroll", lambda: read_points(collection), lambda got: got == everything)
    some = [0, 1, 77, POINTS - 1]
    check("retrieve", lambda: result_of(collection.retrieve(some, with_payload=True, with_vector=True)),
        lambda got: got == [everything[i] for i in some])
    check("count", lambda: result_of(collection.count()), lambda got: got == {"count": POINTS})
    check("filtered count", lambda: result_of(collection.count(filter={"must": [{"key": "n", "range": {"lt": 50}}]})), lambda got: got == {"count": 50})
    check("filter without index", lambda: result_of(collection.count(filter={"must": [{"key": "k", "match": {"value": "key3"}}]})),
        lambda got: got == {"count": POINTS // 10})

    def scores_are_right(got):
        return all(abs(EXPECTED_SCORES.get(affected["id"], -1) - affected["score"]) < 0.01 for affected in got["points"])
    check("exact search", lambda: result_of(collection.query(query=QUERY, limit=20, params={"exact": True})),
        lambda got: scores_are_right(got) and [affected["score"] for affected in got["points"]] == BEST[:20])
    # The HNSW graph may have been rebuilt, so require only a full result, correct scores, known ids and reasonable recall.
    check("search", lambda: result_of(collection.query(query=QUERY, limit=20, params={"hnsw_ef": 200})),
        lambda got: scores_are_right(got) and len(got["points"]) == 20 and sum(affected["score"] >= BEST[19] for affected in got["points"]) >= 12)
    check("filtered search", lambda: result_of(collection.query(query=QUERY, limit=20, filter={"must": [{"key": "n", "range": {"lt": 15}}]})),
        lambda got: scores_are_right(got) and len(got["points"]) == 15)
    return wrong, errors


class Outcome:
    def __init__(self, corruption, verdict, faults):
        self.corruption, self.verdict, self.faults = corruption, verdict, faults


def file_corruption(rng, storage, kinds, number):
    order = sorted(kinds)
    return FileCorruption(rng, storage, order[number % len(order)], kinds)


def directory_corruption(rng, storage, _kinds, number):
    return DirectoryCorruption(rng, storage, number)


def try_corruption(number, seed, original, owners, kinds, make_corruption):
    """Copies the storage, corrupts the copy, starts a server on it and returns the outcome."""
    rng = seed.rng(f"corruption {number}")
    with tempfile.TemporaryDirectory(prefix="corruption-", dir=original.parent.parent) as scratch:
        directory = Path(scratch)
        storage = directory / "storage"
        shutil.copytree(original, storage)
        corruption = make_corruption(rng, storage, kinds, number)
        corruption.apply()
        if corruption.changes_nothing(original):
            return Outcome(corruption, "nothing changed", [])
        shards = set(shard_directories(storage))
        server = ServerProcess(directory, durability="os")
        try:
            outcome = check_server(server, corruption, {owner_of(file, owners) for file in corruption.touched})
        finally:
            server.kill()
        deleted = shards - set(shard_directories(storage))
        if deleted:
            outcome.faults.append(f"shard directories were deleted: {sorted(map(str, deleted))}; {server.log_tail(15)}")
        return outcome


def check_server(server, corruption, affected):
    faults, verdicts = [], []
    try:
        server.start(60)
    except (StartFailed, WaitTimeout) as rejected:
        code = getattr(rejected, "exit_code", None)
        if None not in affected:
            faults.append(f"the server did not start, though only {sorted(affected)} is corrupt: {rejected}")
        elif code is None or code <= 0 or not REASON.search(server.log_text()):
            faults.append(f"the startup failure was not clean (exit code {code}): {rejected}")
        return Outcome(corruption, "start failed", faults)
    listed = server.client.get("/collections")
    names = {one["name"] for one in listed.result["collections"]} if listed.status == 200 else str(listed)
    if names != set(COLLECTIONS):
        faults.append(f"the list of collections is {names}")
    for name in COLLECTIONS:
        try:
            wrong, errors = check_collection(server.client.collection(name), name)
        except (NoResponse, AssertionError) as failed:
            faults.append(f"{name}: {failed}; server {'running' if server.running() else 'dead'}\n{server.log_tail(15)}")
            return Outcome(corruption, "died", faults)
        faults += wrong
        if errors and name not in affected:
            faults.append(f"no file of {name} is corrupt, but it responds with {errors[0]}")
        if any("doesn't exist" in one for one in errors):
            faults.append(f"{name} is reported as not existing")
        verdicts.append("failed" if errors else "intact")
    verdict = "failed" if "failed" in verdicts else "intact"
    if not server.running():
        faults.append(f"the server died\n{server.log_tail(15)}")
    return Outcome(corruption, verdict, faults)


def run(original, owners, kinds, number, seed, print_result, make_corruption=file_corruption):
    began = time.monotonic()
    with ThreadPoolExecutor(max_workers=2) as pool:
        outcomes = list(pool.map(lambda n: try_corruption(n, seed, original, owners, kinds, make_corruption), range(number)))
    table = collections.defaultdict(collections.Counter)
    for outcome in outcomes:
        table[outcome.corruption.kind][outcome.verdict] += 1
    lines = [f"  {kind}: {', '.join(f'{verdict} {n}' for verdict, n in sorted(counts.items()))}" for kind, counts in sorted(table.items())]
    bad = [outcome for outcome in outcomes if outcome.faults]
    print_result(f"{number} corruptions of {len(table)} kinds, {len(bad)} mishandled, {time.monotonic() - began:.0f} s; "
                 f"replay: {seed.replay()}\n    " + "\n    ".join(lines))
    assert not bad, f"{len(bad)} of {number}:\n" + "\n".join(f"{o.corruption}: {o.faults[0]}" for o in bad[:12])
    return table


@pytest.fixture
def scratch(tmp_path):
    with directory_in_memory(tmp_path) as directory:
        yield directory


def test_corruption_never_causes_wrong_results(scratch, seed, print_result):
    original, owners = make_original(scratch / "original")
    kinds = files_by_kind(original)
    assert len(kinds) >= 10, kinds
    assert len(shard_directories(original)) == sum(COLLECTIONS.values())
    assert any(kind.startswith("meta/") for kind in kinds), kinds
    run(original, owners, kinds, CORRUPTIONS - CORRUPTIONS * 7 // 20, seed, print_result)


def test_corruption_before_the_first_restart_never_causes_wrong_results(scratch, seed, print_result):
    server, owners = make_fresh(scratch / "original")
    # Target the small files that record the progress of shard and collection creation, which the first restart might clean up.
    kinds = {kind: files for kind, files in files_by_kind(server.storage).items() if "/store/" not in kind and "/segments/" not in kind}
    assert any(kind.endswith("durable-mark") for kind in kinds) and any(kind.endswith(".shards") for kind in kinds), kinds
    run(server.storage, owners, kinds, CORRUPTIONS // 10, seed, print_result)


def test_missing_or_swapped_directory_is_always_detected(scratch, seed, print_result):
    server, owners = make_fresh(scratch / "original")
    table = run(server.storage, owners, {}, max(12, CORRUPTIONS // 20), seed, print_result, directory_corruption)
    # Every misplaced directory must cause errors.
    assert set().union(*table.values()) == {"failed"}, table


def test_metadata_corruption_after_a_kill_never_loses_a_collection(scratch, seed, print_result):
    server = ServerProcess(scratch / "original", durability="disk").start()
    owners = fill(server)
    server.kill()
    kinds = {kind: files for kind, files in files_by_kind(server.storage).items() if not kind.startswith("collections")}
    assert any(kind.startswith("meta/") for kind in kinds), kinds
    run(server.storage, owners, kinds, CORRUPTIONS // 10, seed, print_result)


def test_corruption_after_a_kill_never_causes_wrong_results(scratch, seed, print_result):
    original, owners = make_killed(scratch / "original")
    kinds = {kind: files for kind, files in files_by_kind(original).items() if kind.startswith("collections")}
    logs = [file for files in kinds.values() for file in files if file.suffix == ".log"]
    assert sum((original / file).stat().st_size for file in logs) > 100_000, "the writes are not in the logs"
    # The logs hold the only copy of recent writes, so they get half of the corruptions.
    (log_kind,) = {kind for kind, files in kinds.items() if files[0].suffix == ".log"}
    weighted = dict(kinds)
    weighted.update({f"{log_kind} ({i})": kinds[log_kind] for i in range(len(kinds) - 1)})
    run(original, owners, weighted, CORRUPTIONS // 5, seed, print_result)
