# SPDX-License-Identifier: Apache-2.0
qd_module(cluster/routing
  SOURCES
    remote_shard_client.cpp
    metadata_fence.cpp
    remote_shard.cpp
    replica_router.cpp
    routed_read.cpp
    routed_write.cpp
    shard_rpc_handler.cpp
    unloaded_shard.cpp
  TESTS
    metadata_fence_test.cpp
    replica_router_test.cpp)
