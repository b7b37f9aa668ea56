# SPDX-License-Identifier: Apache-2.0
# A fuzz target is a file x_fuzz.cpp with its inputs in x_fuzz.corpus (tests/support/fuzzing.hpp). Every build replays
# those inputs as unit tests of the module. The preset `fuzz` builds a libFuzzer program from each target, and compiles
# only the code under test: the sources that a module lists as FUZZED, and the modules that are entirely pure.
option(QD_FUZZ "Build the fuzz targets, and nothing else" OFF)
set(QD_FUZZED_WHOLE base text raft model access replication meta)
set(QD_FUZZED_IN_PART storage segment shard cluster/services cluster/calls cluster/transfer cluster/replicas cluster/placement cluster/snapshots cluster/backups
                      p2p api/rest api/grpc cli server)

if(QD_FUZZ)
  add_custom_target(fuzz)
endif()

# Replaces qd_module in a fuzzing build.
function(qd_fuzz_module module name)
  cmake_parse_arguments(ARG "" "" "SOURCES;FUZZ;FUZZED;LINK;TEST_LINK" ${ARGN})
  if(NOT module IN_LIST QD_FUZZED_WHOLE)
    set(ARG_SOURCES ${ARG_FUZZED})
  endif()
  add_library(qd_${name} STATIC EXCLUDE_FROM_ALL ${ARG_SOURCES})
  target_include_directories(qd_${name} PUBLIC "${CMAKE_SOURCE_DIR}/include" PRIVATE "${CMAKE_SOURCE_DIR}/src")
  target_link_libraries(qd_${name} PUBLIC fmt::fmt Threads::Threads ${ARG_LINK})
  qd_layer_uses(${module} uses)
  foreach(used IN LISTS uses)
    string(REPLACE "/" "_" used_name "${used}")
    if(TARGET qd_${used_name})
      target_link_libraries(qd_${name} PUBLIC qd_${used_name})
    endif()
  endforeach()
  # Drop the fake disks, which only unit tests use.
  list(FILTER ARG_TEST_LINK EXCLUDE REGEX "_testing$")
  foreach(file IN LISTS ARG_FUZZ)
    get_filename_component(program "${file}" NAME_WE)
    add_executable(${program} EXCLUDE_FROM_ALL ${file})
    set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/targets")
    target_include_directories(${program} PRIVATE "${CMAKE_SOURCE_DIR}/src" "${CMAKE_SOURCE_DIR}")
    target_compile_definitions(${program} PRIVATE QD_FUZZ)
    target_link_libraries(${program} PRIVATE qd_${name} ${ARG_TEST_LINK})
    target_link_options(${program} PRIVATE -fsanitize=fuzzer)
    add_dependencies(fuzz ${program})
  endforeach()
endfunction()
