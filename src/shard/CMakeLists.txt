# SPDX-License-Identifier: Apache-2.0
qd_module(shard
  SOURCES
    degraded/divergent_log_merge.cpp
    degraded/divergent_log_reader.cpp
    degraded/unmerged_writes.cpp
    degraded/write_times.cpp
    log/changed_points.cpp
    log/durable_watermark.cpp
    log/log_record.cpp
    log/operation_log.cpp
    log/recent_operations.cpp
    maintenance/checkpoint.cpp
    maintenance/digester.cpp
    maintenance/extra_workers.cpp
    maintenance/field_index_builder.cpp
    maintenance/file_check.cpp
    maintenance/index_loader.cpp
    maintenance/indexer.cpp
    maintenance/maintenance.cpp
    maintenance/optimization_log.cpp
    maintenance/purger.cpp
    maintenance/vacuum.cpp
    replica/corruption_tracker.cpp
    replica/replica_status.cpp
    replica/replicated_committer.cpp
    replica/replicated_inbox.cpp
    replica/replicated_store.cpp
    replica/replicated_updates.cpp
    replica/tick_clock.cpp
    shard.cpp
    shard_data.cpp
    shard_lifecycle.cpp
    shard_meta.cpp
    shard_registry.cpp
    shard_state.cpp
    snapshot/directory_exchange.cpp
    snapshot/snapshot.cpp
    snapshot/snapshot_file_list.cpp
    snapshot/vector_names.cpp
    task_group.cpp
    write/batch_writer.cpp
    write/prepared_vectors.cpp
    write/resolver.cpp
    write/shard_writer.cpp
    write/space_guard.cpp
    write/standalone_committer.cpp
    write/update_queue.cpp
    write/update_size.cpp
    write/update_waiter.cpp
    write/visibility_waiters.cpp
    write/write_failure.cpp
    write/write_pause.cpp
  TESTS
    degraded/degraded_writes_test.cpp
    degraded/write_times_test.cpp
    late_corruption_test.cpp
    lifecycle_test.cpp
    log/durable_watermark_test.cpp
    log/operation_log_test.cpp
    lost_page_test.cpp
    maintenance/optimization_log_test.cpp
    maintenance/vacuum_test.cpp
    purger_test.cpp
    replica/replicated_shard_test.cpp
    replica/tick_clock_test.cpp
    shard_registry_test.cpp
    shard_test.cpp
    snapshot/directory_exchange_test.cpp
    snapshot/snapshot_test.cpp
    write/large_delete_test.cpp
    write/resolver_test.cpp
    write/space_guard_test.cpp
    write/visibility_waiters_test.cpp
    write/write_failure_test.cpp
    write/write_pause_test.cpp
  TEST_LINK qd_storage_testing
  BENCHES shard_bench.cpp
  FUZZ log_record_fuzz.cpp
  FUZZED log/log_record.cpp shard_meta.cpp snapshot/snapshot_file_list.cpp)
if(QD_FUZZ)
  return()
endif()
target_compile_definitions(shard_test PRIVATE QD_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden")

# In-process tests of crashes, power loss and failing disks, which are slower than unit tests.
add_executable(shard_crash_test crash/fault_points_test.cpp crash/power_loss_test.cpp crash/random_operations_test.cpp
               crash/shard_model.cpp)
target_include_directories(shard_crash_test PRIVATE "${CMAKE_SOURCE_DIR}/src" "${CMAKE_SOURCE_DIR}")
target_link_libraries(shard_crash_test PRIVATE qd_shard qd_storage_testing qd_warnings GTest::gtest GTest::gtest_main)
qd_precompile(shard_crash_test model TEST)
add_test(NAME shard_crash_test COMMAND shard_crash_test)
set_tests_properties(shard_crash_test PROPERTIES LABELS crash TIMEOUT ${QD_TEST_TIMEOUT} ENVIRONMENT "${QD_TEST_ENVIRONMENT}")

# Makes a replica diverge, for the tests that use tests/support/corruption.py.
add_executable(alter_payloads testing/alter_payloads.cpp)
target_include_directories(alter_payloads PRIVATE "${CMAKE_SOURCE_DIR}/src")
target_link_libraries(alter_payloads PRIVATE qd_shard qd_warnings)
qd_precompile(alter_payloads model)
