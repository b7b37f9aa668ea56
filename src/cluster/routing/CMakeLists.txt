# SPDX-License-Identifier: Apache-2.0
qd_module(cluster/routing
  SOURCES
    elsewhere.cpp
    metadata_fence.cpp
    remote_shard.cpp
    replica_router.cpp
    routed_write.cpp
    shard_door.cpp
    unloaded_shard.cpp
  TESTS
    metadata_fence_test.cpp
    replica_router_test.cpp)
