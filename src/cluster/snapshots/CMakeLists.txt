# SPDX-License-Identifier: Apache-2.0
qd_module(cluster/snapshots
  SOURCES
    collection_archive.cpp
    local_snapshots.cpp
    partial_snapshot.cpp
    snapshot_store.cpp
    recovery_replicas.cpp
    snapshot_manifest.cpp
    snapshot_recovery.cpp
    startup_restore.cpp
    partial_restore.cpp
  FUZZ snapshot_fuzz.cpp
  FUZZED collection_archive.cpp snapshot_manifest.cpp)
