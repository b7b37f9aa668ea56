# SPDX-License-Identifier: Apache-2.0
qd_module(meta
  SOURCES
    proposal_result_cache.cpp
    command.cpp
    feature_version.cpp
    record_codec.cpp
    replica_codec.cpp
    rules/resharding_rules.cpp
    restore.cpp
    rules/replica_set_rules.cpp
    rules/shard_rules.cpp
    shard_placement.cpp
    rules/point_migration_rules.cpp
    state.cpp
    state_codec.cpp
    state_rows.cpp
  TESTS
    meta_test.cpp
    feature_version_test.cpp
    replicas_test.cpp
    rules/resharding_rules_test.cpp
    restore_test.cpp
    rules/shard_rules_test.cpp
    rules/point_migration_rules_test.cpp
  FUZZ command_fuzz.cpp)
