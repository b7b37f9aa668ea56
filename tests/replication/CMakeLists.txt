# SPDX-License-Identifier: Apache-2.0
add_executable(replication_script_test
  replication_script_test.cpp script_replicas.cpp ../raft/script.cpp ../sim/replication_disk.cpp)
target_include_directories(replication_script_test PRIVATE "${CMAKE_SOURCE_DIR}")
target_compile_definitions(replication_script_test
  PRIVATE QD_REPLICATION_SCRIPTS="${CMAKE_CURRENT_SOURCE_DIR}/scripts")
target_link_libraries(replication_script_test PRIVATE qd_replication_mutants qd_warnings GTest::gtest GTest::gtest_main)
qd_precompile(replication_script_test base TEST)
add_test(NAME replication_script_test COMMAND replication_script_test)
set_tests_properties(replication_script_test PROPERTIES LABELS script TIMEOUT 60)

# Scenarios of writes without quorum, which run in the world of degraded_sim.
add_executable(degraded_scenario_test
  degraded_scenario_test.cpp ../sim/replication_consensus.cpp ../sim/degraded_checker.cpp ../sim/degraded_disk.cpp
  ../sim/degraded_load.cpp ../sim/degraded_network.cpp ../sim/degraded_rules.cpp ../sim/degraded_world.cpp)
target_include_directories(degraded_scenario_test PRIVATE "${CMAKE_SOURCE_DIR}")
target_link_libraries(degraded_scenario_test PRIVATE qd_replication_mutants qd_warnings GTest::gtest GTest::gtest_main)
qd_precompile(degraded_scenario_test base TEST)
add_test(NAME degraded_scenario_test COMMAND degraded_scenario_test)
set_tests_properties(degraded_scenario_test PROPERTIES LABELS script TIMEOUT 60)
