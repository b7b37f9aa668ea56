# SPDX-License-Identifier: Apache-2.0
# Precompiled headers (decision 0039). Without them, most translation units would spend most of their time instantiating
# and compiling the same copy, move and destructor code of the model's variants. Each header in cmake/precompiled does
# that once: Clang keeps the instantiations in the precompiled header and their machine code in one object file.

# Clang accepts a precompiled header only with the options that it was built with, and some libraries add this one.
add_compile_options(-pthread)
# The shared object file holds every inline function of its headers, also those that call modules which a program does not link.
add_link_options("LINKER:--gc-sections")

# Options of test code. Optimizing tests takes much longer than running them unoptimized.
set(QD_TEST_OPTIONS -O0)
# The same holds for the cluster and API modules under a sanitizer: their tests wait for peers and disks, and compute little.
if(NOT QD_SANITIZE STREQUAL "")
  set(QD_TIER_OPTIONS_cluster -O0)
endif()

# These modules wait for disks, peers and operators, and never loop over vectors. Inlining takes a third of their compile time.
set(QD_CONTROL_TARGETS "^qd_(audit|cli|consensus|meta|raft|server|cluster(_(backups|health|placement|replicas|services|snapshots|transfer))?)$")
set(QD_CONTROL_OPTIONS "SHELL:-mllvm -inline-threshold=0" "SHELL:-mllvm -inlinehint-threshold=0" -fno-vectorize -fno-slp-vectorize)

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  message(FATAL_ERROR "qdrantd is built with Clang: use a preset, such as `cmake --preset release`")
endif()

# qd_add_precompiled(<name> HEADERS … [OPTIONS …])
function(qd_add_precompiled name)
  cmake_parse_arguments(ARG "" "" "HEADERS;OPTIONS" ${ARGN})
  set(target qd_precompiled_${name})
  file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/precompiled.cpp" CONTENT "// Only the precompiled header of this source is used.\n")
  add_library(${target} OBJECT EXCLUDE_FROM_ALL "${CMAKE_BINARY_DIR}/precompiled.cpp")
  set_target_properties(${target} PROPERTIES UNITY_BUILD OFF)
  target_include_directories(${target} PRIVATE "${CMAKE_SOURCE_DIR}/include")
  target_link_libraries(${target} PRIVATE qd_warnings fmt::fmt Threads::Threads)
  target_compile_options(${target} PRIVATE -fpch-codegen ${ARG_OPTIONS})
  target_precompile_headers(${target} PRIVATE ${ARG_HEADERS})

  set(header "${CMAKE_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx.pch")
  set(object "${CMAKE_BINARY_DIR}/${target}.o")
  string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
  separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}")
  get_directory_property(options COMPILE_OPTIONS)
  add_custom_command(
    OUTPUT "${object}"
    COMMAND "${CMAKE_CXX_COMPILER}" -std=c++20 ${flags} ${options} ${ARG_OPTIONS} -w -c "${header}" -o "${object}"
    DEPENDS ${target} "${header}"
    COMMENT "Compiling the inline functions of ${target}"
    VERBATIM)
  # Linked as an object, not from an archive. Otherwise the linker takes standard templates from any member of a third party's archive
  # that has them, and everything else in that member comes along.
  add_custom_target(${target}_object DEPENDS "${object}")
  add_library(${target}_code INTERFACE)
  # The object of the cluster tier holds everything of the lower tiers. A program with this property does not wait for theirs.
  set(wanted "$<OR:$<STREQUAL:${name},cluster>,$<NOT:$<BOOL:$<TARGET_PROPERTY:QD_CLUSTER_CODE_ONLY>>>>")
  target_link_libraries(${target}_code INTERFACE "$<${wanted}:${object}>" fmt::fmt)
endfunction()

# The build outputs that clang-tidy needs.
add_custom_target(tidy_inputs)

foreach(tier IN ITEMS base model cluster)
  set(header "${CMAKE_SOURCE_DIR}/cmake/precompiled/${tier}.hpp")
  qd_add_precompiled(${tier} HEADERS "${header}" OPTIONS ${QD_TIER_OPTIONS_${tier}})
  qd_add_precompiled(${tier}_test HEADERS "${header}" <gtest/gtest.h> OPTIONS ${QD_TEST_OPTIONS})
  target_link_libraries(qd_precompiled_${tier}_test PRIVATE GTest::gtest)
  add_dependencies(tidy_inputs qd_precompiled_${tier} qd_precompiled_${tier}_test)
endforeach()

# Sets `out` to the largest precompiled header that holds only what `module` may use.
function(qd_precompiled_tier module out)
  qd_layer_uses(${module} uses)
  if(module MATCHES "^(cluster|api/|p2p|server)" AND NOT module STREQUAL "cluster/services")
    set(${out} cluster PARENT_SCOPE)
  elseif(module STREQUAL "model" OR "model" IN_LIST uses)
    set(${out} model PARENT_SCOPE)
  else()
    set(${out} base PARENT_SCOPE)
  endif()
endfunction()

# qd_precompile(<target> <base|model|cluster> [TEST]). TEST adds GoogleTest and the options of test code.
function(qd_precompile target tier)
  if("TEST" IN_LIST ARGN)
    # Link this first, so that its optimized functions win over those of the test's own precompiled header.
    target_link_libraries(${target} PRIVATE qd_precompiled_${tier}_code)
    string(APPEND tier _test)
    target_compile_options(${target} PRIVATE ${QD_TEST_OPTIONS})
  else()
    target_compile_options(${target} PRIVATE ${QD_TIER_OPTIONS_${tier}})
    if(target MATCHES "${QD_CONTROL_TARGETS}")
      target_compile_options(${target} PRIVATE "$<$<CONFIG:Release>:${QD_CONTROL_OPTIONS}>")
    endif()
  endif()
  target_precompile_headers(${target} REUSE_FROM qd_precompiled_${tier})
  target_link_libraries(${target} PRIVATE qd_precompiled_${tier}_code)
endfunction()
