# SPDX-License-Identifier: Apache-2.0
qd_module(cluster/snapshots
  SOURCES
    collection_archive.cpp
    local_snapshots.cpp
    snapshot_difference.cpp
    snapshot_files.cpp
    snapshot_joining.cpp
    snapshot_manifest.cpp
    snapshot_recovery.cpp
    snapshot_start.cpp
    partial_restore.cpp
  FUZZ snapshot_fuzz.cpp
  FUZZED collection_archive.cpp snapshot_manifest.cpp)
