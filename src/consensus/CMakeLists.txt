# SPDX-License-Identifier: Apache-2.0
qd_module(consensus
  SOURCES
    applier.cpp
    change_barrier.cpp
    durable_meta.cpp
    event_log.cpp
    meta_store.cpp
    node.cpp
    node_membership.cpp
    proposals.cpp
    record.cpp
    report.cpp
    runner.cpp
    standalone_meta.cpp
    start.cpp
    store_watermark.cpp
  TESTS
    consensus_test.cpp
    meta_store_test.cpp
    testing/node_cluster.cpp
    node_random_test.cpp
    node_test.cpp
    proposals_test.cpp
        standalone_meta_test.cpp
  BENCHES consensus_bench.cpp)
target_compile_definitions(consensus_test PRIVATE QD_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden")

# The simulated power loss test is a separate program, because it is slower than the unit tests.
add_executable(consensus_crash_test crash/power_loss_test.cpp testing/node_cluster.cpp)
target_include_directories(consensus_crash_test PRIVATE "${CMAKE_SOURCE_DIR}/src" "${CMAKE_SOURCE_DIR}")
target_link_libraries(consensus_crash_test PRIVATE qd_consensus qd_storage_testing qd_warnings GTest::gtest GTest::gtest_main)
qd_precompile(consensus_crash_test model TEST)
add_test(NAME consensus_crash_test COMMAND consensus_crash_test)
set_tests_properties(consensus_crash_test PROPERTIES LABELS crash TIMEOUT ${QD_TEST_TIMEOUT} ENVIRONMENT "${QD_TEST_ENVIRONMENT}")
