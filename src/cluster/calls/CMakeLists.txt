# SPDX-License-Identifier: Apache-2.0
qd_module(cluster/calls
  SOURCES
    collection_registry.cpp
    peer_method.cpp
    wait_reconciled.cpp
    shard_call.cpp
  TESTS
    collection_registry_test.cpp
    peer_method_test.cpp
    shard_call_test.cpp
  FUZZ shard_call_fuzz.cpp
  FUZZED shard_call.cpp)
