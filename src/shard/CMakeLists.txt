# SPDX-License-Identifier: Apache-2.0
qd_module(shard
  SOURCES background.cpp changes.cpp checkpoint.cpp damage_note.cpp digester.cpp durable_mark.cpp durable_write.cpp exchange.cpp
          field_indexes.cpp file_check.cpp index_loader.cpp indexer.cpp prepared_vectors.cpp snapshot_names.cpp
          log_record.cpp made_shards.cpp operation_log.cpp optimization_log.cpp recent_operations.cpp replicated_inbox.cpp replicated_store.cpp
          replicated_updates.cpp replicated_writer.cpp resolver.cpp segment_state.cpp shard.cpp shard_data.cpp shard_impl.cpp
          shard_meta.cpp shown_answers.cpp snapshot.cpp space_guard.cpp tick_clock.cpp update_queue.cpp update_size.cpp vacuum.cpp waiter.cpp write_failure.cpp writer.cpp
          branch_merge.cpp branch_reader.cpp unmerged_writes.cpp write_pause.cpp write_times.cpp snapshot_list.cpp purger.cpp
  TESTS durable_mark_test.cpp exchange_test.cpp late_damage_test.cpp lost_page_test.cpp made_shards_test.cpp operation_log_test.cpp optimization_log_test.cpp replicated_shard_test.cpp
        resolver_test.cpp shard_test.cpp shown_answers_test.cpp snapshot_test.cpp space_guard_test.cpp stand_in_test.cpp tick_clock_test.cpp vacuum_test.cpp write_failure_test.cpp
        write_pause_test.cpp write_times_test.cpp life_cycle_test.cpp
  TEST_LINK qd_store_testing
  BENCHES shard_bench.cpp
  FUZZ log_record_fuzz.cpp
  FUZZED log_record.cpp shard_meta.cpp snapshot_list.cpp)
if(QD_FUZZ)
  return()
endif()
target_compile_definitions(shard_test PRIVATE QD_GOLDEN_FOLDER="${CMAKE_SOURCE_DIR}/tests/golden")

# Crashes, power loss and failing disks, in process; slower than unit tests.
add_executable(shard_crash_test crash/fault_points_test.cpp crash/power_loss_test.cpp crash/random_operations_test.cpp
               crash/shard_model.cpp)
target_include_directories(shard_crash_test PRIVATE "${CMAKE_SOURCE_DIR}/src" "${CMAKE_SOURCE_DIR}")
target_link_libraries(shard_crash_test PRIVATE qd_shard qd_store_testing qd_warnings GTest::gtest GTest::gtest_main)
qd_precompile(shard_crash_test model TEST)
add_test(NAME shard_crash_test COMMAND shard_crash_test)
set_tests_properties(shard_crash_test PROPERTIES LABELS crash TIMEOUT 300)

# For tests of copies that differ (tests/support/damage.py).
add_executable(alter_payloads testing/alter_payloads.cpp)
target_include_directories(alter_payloads PRIVATE "${CMAKE_SOURCE_DIR}/src")
target_link_libraries(alter_payloads PRIVATE qd_shard qd_warnings)
qd_precompile(alter_payloads model)
