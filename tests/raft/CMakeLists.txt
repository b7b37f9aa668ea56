# SPDX-License-Identifier: Apache-2.0
add_executable(raft_script_test raft_script_test.cpp script.cpp script_cluster.cpp)
target_include_directories(raft_script_test PRIVATE "${CMAKE_SOURCE_DIR}")
target_compile_definitions(raft_script_test PRIVATE QD_RAFT_SCRIPTS="${CMAKE_CURRENT_SOURCE_DIR}/scripts")
target_link_libraries(raft_script_test PRIVATE qd_raft qd_warnings GTest::gtest GTest::gtest_main)
qd_precompile(raft_script_test base TEST)
add_test(NAME raft_script_test COMMAND raft_script_test)
set_tests_properties(raft_script_test PROPERTIES LABELS script TIMEOUT 60)
