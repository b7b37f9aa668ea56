# SPDX-License-Identifier: Apache-2.0
qd_module(cluster/snapshots
  SOURCES
    collection_archive.cpp
    directory_snapshot_store.cpp
    joined_replicas.cpp
    local_snapshots.cpp
    metadata_steps.cpp
    partial_restore.cpp
    partial_snapshots.cpp
    s3_snapshot_store.cpp
    shard_replacement.cpp
    snapshot_job.cpp
    snapshot_manifest.cpp
    snapshot_packer.cpp
    snapshot_recovery.cpp
    snapshot_store.cpp
    startup_restore.cpp
  FUZZ snapshot_fuzz.cpp
  FUZZED collection_archive.cpp snapshot_manifest.cpp)
