# SPDX-License-Identifier: Apache-2.0
qd_module(server
  SOURCES
    audit_setup.cpp
    config/command_line.cpp
    config/config_tree.cpp
    config/ignored_settings.cpp
    log_setup.cpp
    process/open_files.cpp
    peer_network.cpp
    config/peer_uri.cpp
    runtime_log_control.cpp
    config/s3_settings.cpp
    config/settings.cpp
    config/settings_reader.cpp
    process/start_marker.cpp
    start_plan.cpp
    process/stop_signals.cpp
    tls_setup.cpp
    wiring.cpp
    config/yaml_file.cpp
  TESTS
    runtime_log_control_test.cpp
    process/open_files_test.cpp
    config/settings_test.cpp
    config/command_line_test.cpp
    start_plan_test.cpp
    process/stop_signals_test.cpp
  FUZZ settings_fuzz.cpp
  FUZZED config/config_tree.cpp config/ignored_settings.cpp log_setup.cpp config/peer_uri.cpp config/s3_settings.cpp config/settings.cpp config/settings_reader.cpp config/yaml_file.cpp
  LINK PRIVATE yaml-cpp CLI11::CLI11)
target_compile_definitions(qd_server PUBLIC QD_PROGRAM_VERSION="${PROJECT_VERSION}")
if(QD_FUZZ)
  return()
endif()
target_compile_definitions(server_test PRIVATE QD_SOURCE_DIR="${CMAKE_SOURCE_DIR}")

qd_program(qdrantd SOURCES process/allocation.cpp main.cpp LINK qd_server)

# A new commit recompiles only this generated file.
set(commit_source "${CMAKE_CURRENT_BINARY_DIR}/build_commit.cpp")
add_custom_target(qd_write_build_commit
  COMMAND "${CMAKE_COMMAND}" "-DSOURCE_DIR=${CMAKE_SOURCE_DIR}" "-DOUTPUT=${commit_source}" -P "${CMAKE_CURRENT_SOURCE_DIR}/write_build_commit.cmake"
  BYPRODUCTS "${commit_source}" VERBATIM)
add_library(qd_build_commit OBJECT "${commit_source}")
target_link_libraries(qdrantd PRIVATE qd_build_commit)
