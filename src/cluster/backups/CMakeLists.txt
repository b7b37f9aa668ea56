# SPDX-License-Identifier: Apache-2.0
qd_module(cluster/backups
  SOURCES
    backup_options.cpp
    backup_wire.cpp
    catalog.cpp
    cluster_backups.cpp
    cut.cpp
    folder_store.cpp
    job_journal.cpp
    job_record.cpp
    job_supervisor.cpp
    linked_replicas.cpp
    listing.cpp
    making.cpp
    manifest.cpp
    peer_part.cpp
    peers.cpp
    restore_plan.cpp
    restoring.cpp
    retention.cpp
    run_claim.cpp
    s3_address.cpp
    s3_answers.cpp
    s3_credentials.cpp
    s3_retry.cpp
    s3_store.cpp
    stored_shard.cpp
    verifying.cpp
  TESTS backups_test.cpp jobs_test.cpp s3_test.cpp
  FUZZ backup_fuzz.cpp
  FUZZED backup_options.cpp backup_wire.cpp job_record.cpp manifest.cpp s3_answers.cpp)
