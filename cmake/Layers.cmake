# SPDX-License-Identifier: Apache-2.0
# The layers of the program. A module may include and link only the modules that its row lists. Linking each module's
# test binary enforces this, and so does tests/lint/check_layers.py, which reads this table.
#
#          layer  module        may use
set(QD_LAYERS
  "0|base|"
  "1|text|base"
  "1|raft|base"
  "1|storage|base"
  "1|metrics|base"
  "1|ui|"
  "2|model|base text"
  "3|vector|base model"
  "3|replication|base model"
  "3|access|base model"
  "4|audit|access base model"
  "4|index|base text model storage vector"
  "4|meta|base model replication"
  "4|query|base text model vector"
  "5|segment|base text model storage vector index"
  "6|shard|base text model storage vector index segment replication"
  "7|net|base storage"
  "7|collection|base model storage shard replication"
  "7|consensus|base model storage raft replication meta"
  "8|net/grpc|base storage net"
  "8|cli|base text model vector net"
  "8|cluster/services|access audit base model replication meta shard consensus"
  "8|cluster/calls|base model storage replication meta collection consensus"
  "9|cluster/transfer|base model storage net shard cluster/calls"
  "10|cluster/replicas|access base model storage raft replication meta shard collection consensus cluster/services cluster/calls cluster/transfer"
  "10|cluster/placement|access base model storage raft replication meta consensus cluster/services cluster/calls"
  "10|cluster/routing|base model replication meta shard collection consensus cluster/calls"
  "10|cluster/snapshots|access base model storage replication meta shard collection consensus cluster/services cluster/calls cluster/transfer"
  "11|cluster/backups|access base model storage replication meta shard collection consensus cluster/services cluster/calls cluster/transfer cluster/snapshots"
  "11|cluster/health|access base model storage replication meta shard collection consensus cluster/services cluster/calls cluster/replicas cluster/placement"
  "12|cluster|access audit base text model storage net raft replication meta query shard collection consensus cluster/services cluster/calls cluster/transfer cluster/replicas cluster/health cluster/placement cluster/routing cluster/snapshots cluster/backups"
  "13|p2p|access base model storage net net/grpc raft replication meta consensus collection cluster/calls"
  "13|api/rest|access audit base metrics ui text model net raft replication meta consensus cluster/services cluster/snapshots cluster"
  "13|api/grpc|access audit base metrics text model net net/grpc raft replication meta consensus cluster/services cluster"
  "14|server|access audit base metrics model storage net raft replication meta shard collection consensus cluster/services cluster/calls cluster/transfer cluster/placement cluster/snapshots cluster/backups cluster p2p api/rest api/grpc cli"
)

# Adds src/<module> for every declared module that exists.
function(qd_add_layers)
  foreach(row IN LISTS QD_LAYERS)
    string(REPLACE "|" ";" cells "${row}")
    list(GET cells 1 module)
    if(QD_FUZZ AND NOT module IN_LIST QD_FUZZED_WHOLE AND NOT module IN_LIST QD_FUZZED_IN_PART)
      continue()
    endif()
    if(EXISTS "${CMAKE_SOURCE_DIR}/src/${module}/CMakeLists.txt")
      add_subdirectory("src/${module}")
    endif()
  endforeach()
endfunction()

# Sets `out` to the modules that `module` may use.
function(qd_layer_uses module out)
  foreach(row IN LISTS QD_LAYERS)
    string(REPLACE "|" ";" cells "${row}")
    list(GET cells 1 name)
    if(name STREQUAL module)
      list(LENGTH cells count)
      set(uses "")
      if(count GREATER 2)
        list(GET cells 2 uses)
        string(REPLACE " " ";" uses "${uses}")
      endif()
      set(${out} "${uses}" PARENT_SCOPE)
      return()
    endif()
  endforeach()
  message(FATAL_ERROR "module '${module}' is not declared in cmake/Layers.cmake")
endfunction()

# qd_module(<module> SOURCES a.cpp … [TESTS a_test.cpp …] [BENCHES a_bench.cpp …] [LINK PRIVATE lib …] [TEST_LINK lib …]
#           [FUZZ a_fuzz.cpp …] [FUZZED a.cpp …])
# Defines the library qd_<module>, the test binary <module>_test with the ctest label `unit`, and one binary per
# benchmark. Configuring fails if the directory holds a *_test.cpp, *_bench.cpp or *_fuzz.cpp that is not listed. See
# Fuzz.cmake for FUZZ and FUZZED.
function(qd_module module)
  cmake_parse_arguments(ARG "" "" "SOURCES;TESTS;BENCHES;LINK;TEST_LINK;FUZZ;FUZZED" ${ARGN})
  string(REPLACE "/" "_" name "${module}")
  if(QD_FUZZ)
    qd_fuzz_module(${module} ${name} SOURCES ${ARG_SOURCES} FUZZ ${ARG_FUZZ} FUZZED ${ARG_FUZZED} LINK ${ARG_LINK} TEST_LINK ${ARG_TEST_LINK})
    return()
  endif()
  if(ARG_FUZZ)
    list(APPEND ARG_TESTS ${ARG_FUZZ})
    set_source_files_properties(${ARG_FUZZ} PROPERTIES COMPILE_DEFINITIONS QD_CORPUS_DIR="${CMAKE_CURRENT_SOURCE_DIR}/")
  endif()
  qd_layer_uses(${module} uses)
  add_library(qd_${name} STATIC ${ARG_SOURCES})
  target_include_directories(qd_${name} PUBLIC "${CMAKE_SOURCE_DIR}/include" PRIVATE "${CMAKE_SOURCE_DIR}/src")
  target_link_libraries(qd_${name} PRIVATE qd_warnings PUBLIC fmt::fmt Threads::Threads)
  if(ARG_LINK)
    target_link_libraries(qd_${name} ${ARG_LINK})
  endif()
  qd_precompiled_tier(${module} tier)
  qd_precompile(qd_${name} ${tier})
  foreach(used IN LISTS uses)
    string(REPLACE "/" "_" used_name "${used}")
    if(EXISTS "${CMAKE_SOURCE_DIR}/src/${used}/CMakeLists.txt")
      target_link_libraries(qd_${name} PUBLIC qd_${used_name})
    endif()
  endforeach()
  if(ARG_TESTS)
    add_executable(${name}_test ${ARG_TESTS})
    target_include_directories(${name}_test PRIVATE "${CMAKE_SOURCE_DIR}/src" "${CMAKE_SOURCE_DIR}")
    target_link_libraries(${name}_test PRIVATE qd_${name} qd_warnings GTest::gtest GTest::gtest_main ${ARG_TEST_LINK})
    qd_precompile(${name}_test ${tier} TEST)
    add_test(NAME ${name}_test COMMAND ${name}_test)
    set_tests_properties(${name}_test PROPERTIES LABELS unit TIMEOUT ${QD_TEST_TIMEOUT} ENVIRONMENT "${QD_TEST_ENVIRONMENT}")
  endif()
  if(QD_BENCH)
    foreach(bench IN LISTS ARG_BENCHES)
      get_filename_component(bench_name "${bench}" NAME_WE)
      add_executable(${bench_name} ${bench})
      target_include_directories(${bench_name} PRIVATE "${CMAKE_SOURCE_DIR}/src" "${CMAKE_SOURCE_DIR}")
      target_link_libraries(${bench_name} PRIVATE qd_${name} qd_warnings benchmark::benchmark ${ARG_TEST_LINK})
    endforeach()
  endif()
  file(GLOB_RECURSE present RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" CONFIGURE_DEPENDS "*_test.cpp" "*_bench.cpp" "*_fuzz.cpp")
  foreach(file IN LISTS present)
    # Nested modules and crash tests have their own binaries.
    string(REGEX MATCH "^[^/]+" first "${file}")
    if(first STREQUAL "crash" OR EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${first}/CMakeLists.txt")
      continue()
    endif()
    if(NOT file IN_LIST ARG_TESTS AND NOT file IN_LIST ARG_BENCHES)
      message(FATAL_ERROR "src/${module}/${file} is not registered in its CMakeLists.txt")
    endif()
  endforeach()
endfunction()

# qd_program(<name> SOURCES main.cpp … LINK lib …)
# Defines an executable at the top of the build directory. jemalloc limits heap fragmentation in a long-running server,
# but sanitizers bring their own allocator.
function(qd_program name)
  if(QD_FUZZ)
    return()
  endif()
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}")
  target_include_directories(${name} PRIVATE "${CMAKE_SOURCE_DIR}/src")
  target_link_libraries(${name} PRIVATE ${ARG_LINK} qd_warnings)
  if(QD_SANITIZE STREQUAL "")
    target_link_libraries(${name} PRIVATE PkgConfig::jemalloc)
    set_target_properties(${name} PROPERTIES QD_CLUSTER_CODE_ONLY ON)
  endif()
endfunction()
