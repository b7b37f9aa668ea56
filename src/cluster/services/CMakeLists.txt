# SPDX-License-Identifier: Apache-2.0
qd_module(cluster/services
  SOURCES
    cluster_context.cpp
    cluster_health.cpp
    operation_checks.cpp
    peer_catch_up.cpp
    required_point.cpp
  TESTS
    controller_loop_test.cpp
  FUZZED operation_checks.cpp)
