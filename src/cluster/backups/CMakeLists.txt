# SPDX-License-Identifier: Apache-2.0
qd_module(cluster/backups
  SOURCES
    backup_options.cpp
    backup_participant.cpp
    backup_participants.cpp
    backup_wire.cpp
    cluster_backups.cpp
    consistent_cut.cpp
    jobs/backup_job.cpp
    jobs/job_journal.cpp
    jobs/job_record.cpp
    jobs/job_supervisor.cpp
    jobs/listing.cpp
    jobs/restore_job.cpp
    jobs/restore_plan.cpp
    linked_replicas.cpp
    repository/catalog.cpp
    repository/manifest.cpp
    repository/retention.cpp
    repository/run_claim.cpp
    repository/stored_shard.cpp
    repository/verification.cpp
  TESTS
    backups_test.cpp
    jobs/jobs_test.cpp
  FUZZ backup_fuzz.cpp
  FUZZED backup_options.cpp backup_wire.cpp jobs/job_record.cpp repository/manifest.cpp)
