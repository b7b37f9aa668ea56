# SPDX-License-Identifier: Apache-2.0
# qd_mutants(<module>): builds a pure library a second time with its mutants compiled in. The product has none.
function(qd_mutants module)
  get_target_property(sources qd_${module} SOURCES)
  list(FILTER sources INCLUDE REGEX "\\.cpp$")
  list(TRANSFORM sources PREPEND "${CMAKE_SOURCE_DIR}/src/${module}/")
  string(TOUPPER "${module}" upper)
  add_library(qd_${module}_mutants STATIC ${sources})
  target_compile_definitions(qd_${module}_mutants PUBLIC QD_${upper}_MUTANTS)
  target_include_directories(qd_${module}_mutants
    PUBLIC "${CMAKE_SOURCE_DIR}/include" "${CMAKE_SOURCE_DIR}/src" "${CMAKE_SOURCE_DIR}")
  target_link_libraries(qd_${module}_mutants PRIVATE qd_warnings PUBLIC qd_base)
  qd_precompile(qd_${module}_mutants base)
endfunction()

# qd_simulation(<name> <library> SOURCES …)
function(qd_simulation name library)
  cmake_parse_arguments(ARG "" "" "SOURCES" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE ${library} qd_warnings)
  qd_precompile(${name} base)
endfunction()

qd_mutants(raft)
qd_simulation(raft_sim qd_raft_mutants
  SOURCES raft_checker.cpp raft_disk.cpp raft_liveness.cpp raft_load.cpp raft_network.cpp raft_sim.cpp raft_world.cpp
          seed_sim.cpp)

add_test(NAME raft_sim COMMAND raft_sim --seeds 2000 --start 1 --threads 2)
set_tests_properties(raft_sim PROPERTIES LABELS sim TIMEOUT 900)
add_test(NAME raft_sim_deterministic COMMAND raft_sim --seeds 50 --start 1 --twice)
set_tests_properties(raft_sim_deterministic PROPERTIES LABELS sim TIMEOUT 300)
add_test(NAME raft_sim_mutants COMMAND raft_sim --mutants --seeds 10000)
set_tests_properties(raft_sim_mutants PROPERTIES LABELS mutants TIMEOUT 7200)

# The replication protocol.
qd_mutants(replication)
qd_simulation(replication_sim qd_replication_mutants
  SOURCES replication_checker.cpp replication_consensus.cpp replication_disk.cpp replication_load.cpp
          replication_network.cpp replication_sim.cpp replication_world.cpp seed_sim.cpp)

add_test(NAME replication_sim COMMAND replication_sim --seeds 500 --start 1 --threads 2)
set_tests_properties(replication_sim PROPERTIES LABELS sim TIMEOUT 300)
add_test(NAME replication_sim_quiescing COMMAND replication_sim --seeds 150 --start 1000000 --threads 2)
set_tests_properties(replication_sim_quiescing PROPERTIES LABELS sim TIMEOUT 300)
add_test(NAME replication_sim_deterministic COMMAND replication_sim --seeds 20 --start 1 --twice)
set_tests_properties(replication_sim_deterministic PROPERTIES LABELS sim TIMEOUT 120)
add_test(NAME replication_sim_mutants COMMAND replication_sim --mutants --seeds 10000)
set_tests_properties(replication_sim_mutants PROPERTIES LABELS mutants TIMEOUT 7200)

# Writes without quorum (degraded mode).
qd_simulation(degraded_sim qd_replication_mutants
  SOURCES replication_consensus.cpp seed_sim.cpp degraded_checker.cpp degraded_disk.cpp degraded_load.cpp
          degraded_network.cpp degraded_rules.cpp degraded_sim.cpp degraded_world.cpp)

add_test(NAME degraded_sim COMMAND degraded_sim --seeds 400 --start 1 --threads 2)
set_tests_properties(degraded_sim PROPERTIES LABELS sim TIMEOUT 300)
add_test(NAME degraded_sim_deterministic COMMAND degraded_sim --seeds 20 --start 1 --twice)
set_tests_properties(degraded_sim_deterministic PROPERTIES LABELS sim TIMEOUT 120)
add_test(NAME degraded_sim_mutants COMMAND degraded_sim --mutants --seeds 10000)
set_tests_properties(degraded_sim_mutants PROPERTIES LABELS mutants TIMEOUT 7200)

qd_simulation(replication_model qd_replication_mutants
  SOURCES replication_disk.cpp replication_model.cpp replication_model_main.cpp)
add_test(NAME replication_model COMMAND replication_model)
set_tests_properties(replication_model PROPERTIES LABELS sim TIMEOUT 300)
