# SPDX-License-Identifier: Apache-2.0
"""Operations on backups and snapshots.

The content of a restored collection is recorded as a read of the original collection at the time of the backup or snapshot, so
the reference model checks it like any other read.
"""

import random
from pathlib import Path

from model import reads
from model.context import COLLECTIONS, PLAIN_COLLECTIONS, Archive, Context, layout
from model.audit import audit_points, read_metadata, read_until_success
from model.convergence import wait_converged, wait_healthy
from model.history import MetadataWrite, Read, Write
from model.operations import operation
from model.points import DELETED
from model.testbed import Peer, Response, call, peer_id
from support.waiting import wait_until

ARCHIVE_SECONDS = 120
ROLLBACK_SECONDS = 60


@operation(weight=1.5)
def back_up(context: Context, rng: random.Random) -> bool:
    """Takes a backup under faults. The end of the step restores one collection from it, which must succeed."""
    backup = _take_backup(context, context.coordinator(rng))
    if backup:
        restore = rng.choice([_restore_under_new_name, _restore_under_new_name, _restore_in_place])
        context.deferred.append(lambda: restore(context, rng, backup))
    return backup is not None


@operation(weight=1)
def restore_backup(context: Context, rng: random.Random) -> bool:
    """Restores a collection under a new name during the faults. It must end up complete, or not exist if the restore failed."""
    backup = rng.choice(context.backups) if context.backups else _take_backup(context, context.coordinator(rng))
    if backup is None:
        return False
    source, name = rng.choice(COLLECTIONS), f"restored{context.unique_number()}"
    restored = _restore(context, context.coordinator(rng), backup, {"collections": [source], "rename": {source: name}})

    def verify() -> None:
        peer = context.coordinator(rng)
        if not restored:
            wait_until(lambda: not _exists(peer, name) or read_until_success(peer, reads.count, name).count,
                       f"the failed restore of `{name}` is completed or rolled back", ROLLBACK_SECONDS, poll=0.5)
        if restored or _exists(peer, name):
            _record_content(context, peer, name, source, backup, "restored backup")
            _drop(context, peer, name)
    context.deferred.append(verify)
    return restored


@operation(weight=1)
def take_snapshot(context: Context, rng: random.Random) -> bool:
    """Takes a snapshot of one peer's shards under faults. The end of the step recovers it, in place or under a new name."""
    peer, source = context.coordinator(rng), rng.choice(COLLECTIONS)
    before = layout(peer, source)
    response = context.administer(peer, "POST", f"/collections/{source}/snapshots", seconds=ARCHIVE_SECONDS, wait=True)
    if not response.ok:
        return False
    # A snapshot comes from the local replicas, which may have been behind since the step began.
    snapshot = Archive(response.result["name"], context.step_begin, context.history.now())
    complete = before is not None and before == layout(peer, source) and not before[1] and (
        {one.shard for one in before[0]} == {one.shard for one in before[0] if one.peer == peer_id(peer) and one.state == "Active"})

    def recover(name: str) -> Response:
        return _recover_snapshot(context, peer, name, peer.directory / "snapshots" / source / snapshot.name)

    def verify() -> None:
        if complete and source in PLAIN_COLLECTIONS and rng.random() < 0.5:
            begin, recovery = context.history.now(), recover(source)
            # Status 400 means that the shards or the vectors of the collection have changed since the snapshot.
            assert recovery.status in (200, 400), f"snapshot {snapshot.name} cannot be recovered in place: {recovery}"
            if recovery.ok:
                _adopt_content(context, peer, source, snapshot, "restored snapshot", begin)
                return
        name = f"recovered{context.unique_number()}"
        recovery = recover(name)
        assert recovery.ok or (not complete and recovery.status == 400), f"snapshot {snapshot.name} cannot be recovered: {recovery}"
        if recovery.ok:
            _record_content(context, peer, name, source, snapshot, "restored snapshot", complete)
            _drop(context, peer, name)
    context.deferred.append(verify)
    return True


def _recover_snapshot(context: Context, peer: Peer, collection: str, file: Path) -> Response:
    """A recovery fails with status 503, and changes nothing, if the autopilot moves one of its shards in the meantime."""
    def attempt() -> Response | None:
        response = context.administer(peer, "PUT", f"/collections/{collection}/snapshots/recover",
                                      {"location": file.as_uri(), "priority": "snapshot"}, seconds=ARCHIVE_SECONDS, wait=True)
        if context.bed.config.autopilot and response.status == 503:
            context.statistics["snapshot recoveries interrupted by the autopilot"] += 1
            return None
        return response
    response: Response = wait_until(attempt, f"snapshot {file.name} is recovered while the autopilot runs", ROLLBACK_SECONDS, poll=1)
    return response


def _take_backup(context: Context, peer: Peer) -> Archive | None:
    begin = context.history.now()
    response = context.administer(peer, "POST", "/backups", seconds=ARCHIVE_SECONDS, wait=True)
    if not response.ok or response.result["state"] != "complete":
        return None
    backup = Archive(response.result["name"], begin, context.history.now())
    context.backups.append(backup)
    return backup


def _restore(context: Context, peer: Peer, backup: Archive, body: dict[str, object]) -> bool:
    return context.administer(peer, "POST", f"/backups/{backup.name}/restore", body, seconds=ARCHIVE_SECONDS, wait=True).ok


def _restore_on_healthy_cluster(context: Context, peer: Peer, backup: Archive, body: dict[str, object]) -> None:
    """Status 409 means that an earlier backup or restore still holds the target."""
    def accepted() -> bool:
        response = context.administer(peer, "POST", f"/backups/{backup.name}/restore", body, seconds=ARCHIVE_SECONDS, wait=True)
        assert response.status in (200, 409), f"complete backup {backup.name} cannot be restored: {response}"
        return response.ok
    wait_until(accepted, f"the restore of backup {backup.name} is accepted", ROLLBACK_SECONDS, poll=1)


def _restore_under_new_name(context: Context, rng: random.Random, backup: Archive) -> None:
    peer, source, name = context.coordinator(rng), rng.choice(COLLECTIONS), f"restored{context.unique_number()}"
    _restore_on_healthy_cluster(context, peer, backup, {"collections": [source], "rename": {source: name}})
    _record_content(context, peer, name, source, backup, "restored backup")
    _drop(context, peer, name)


def _restore_in_place(context: Context, rng: random.Random, backup: Archive) -> None:
    peer, source, begin = context.coordinator(rng), rng.choice(PLAIN_COLLECTIONS), context.history.now()
    _restore_on_healthy_cluster(context, peer, backup, {"collections": [source], "overwrite": True})
    _adopt_content(context, peer, source, backup, "restored backup", begin)


def _adopt_content(context: Context, peer: Peer, source: str, archive: Archive, origin: str, begin: float) -> None:
    """Records the content of a collection that was overwritten since `begin`, and lets the model continue from that content."""
    history = context.history
    history.add(Write("restore", source, [], DELETED, id_range=[0, 1 << 63], peer=peer_id(peer), begin=begin, end=history.now(), acknowledged=True))
    content, now = _record_content(context, peer, source, source, archive, origin), history.now()
    for point, fields in content.points:
        history.add(Write("restore", source, [point], fields, peer=peer_id(peer), begin=now, end=now, acknowledged=True))
    for entry, value in read_metadata(context, peer).items():
        if entry.startswith(f"{source}/"):
            history.add(MetadataWrite(entry, value, now, now, True))
    wait_healthy(context)
    wait_converged(context)
    audit_points(context, context.bed.members, "audit after a restore in place")


def _record_content(context: Context, peer: Peer, name: str, source: str, archive: Archive, origin: str, complete: bool = True) -> Read:
    read = read_until_success(peer, reads.scroll_everything, name)
    read.target, read.origin, read.complete = source, origin, complete
    read.peer, read.begin, read.end = peer_id(peer), archive.begin, archive.end
    context.history.add(read)
    context.statistics[origin] += 1
    return read


def _exists(peer: Peer, collection: str) -> bool:
    return call(peer, "GET", f"/collections/{collection}").status != 404


def _drop(context: Context, peer: Peer, collection: str) -> None:
    wait_until(lambda: context.administer(peer, "DELETE", f"/collections/{collection}").ok, f"`{collection}` is deleted", poll=0.5)
