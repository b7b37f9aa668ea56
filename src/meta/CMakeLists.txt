# SPDX-License-Identifier: Apache-2.0
qd_module(meta
  SOURCES answer_memory.cpp command.cpp metadata_level.cpp record_codec.cpp replica_codec.cpp resharding_rules.cpp restore.cpp set_rules.cpp shard_rules.cpp shard_placement.cpp stage_rules.cpp state.cpp state_codec.cpp state_rows.cpp
  TESTS meta_test.cpp metadata_level_test.cpp replicas_test.cpp resharding_rules_test.cpp restore_test.cpp shard_rules_test.cpp stage_rules_test.cpp
  FUZZ command_fuzz.cpp)
