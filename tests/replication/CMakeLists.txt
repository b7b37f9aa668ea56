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

# The stories of copies that take writes without a majority, in their simulated world.
add_executable(stand_in_story_test
  degraded_scenario_test.cpp ../sim/replication_consensus.cpp ../sim/degraded_checker.cpp ../sim/degraded_disk.cpp
  ../sim/degraded_load.cpp ../sim/degraded_network.cpp ../sim/degraded_rules.cpp ../sim/degraded_world.cpp)
target_include_directories(stand_in_story_test PRIVATE "${CMAKE_SOURCE_DIR}")
target_link_libraries(stand_in_story_test PRIVATE qd_replication_mutants qd_warnings GTest::gtest GTest::gtest_main)
qd_precompile(stand_in_story_test base TEST)
add_test(NAME stand_in_story_test COMMAND stand_in_story_test)
set_tests_properties(stand_in_story_test PROPERTIES LABELS script TIMEOUT 60)
