# SPDX-License-Identifier: Apache-2.0
qd_module(cluster/backups
  SOURCES
    backup_options.cpp
    backup_wire.cpp
    repository/catalog.cpp
    cluster_backups.cpp
    consistent_cut.cpp
    store/directory_store.cpp
    jobs/job_journal.cpp
    jobs/job_record.cpp
    jobs/job_supervisor.cpp
    linked_replicas.cpp
    jobs/listing.cpp
    jobs/backup_job.cpp
    repository/manifest.cpp
    backup_participant.cpp
    backup_participants.cpp
    jobs/restore_plan.cpp
    jobs/restore_job.cpp
    repository/retention.cpp
    repository/run_claim.cpp
    store/s3_address.cpp
    store/s3_responses.cpp
    store/s3_credentials.cpp
    store/s3_retry.cpp
    store/s3_store.cpp
    repository/stored_shard.cpp
    repository/verification.cpp
  TESTS
    backups_test.cpp
    jobs/jobs_test.cpp
    store/s3_test.cpp
  FUZZ backup_fuzz.cpp
  FUZZED backup_options.cpp backup_wire.cpp jobs/job_record.cpp repository/manifest.cpp store/s3_responses.cpp)
