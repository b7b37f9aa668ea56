# SPDX-License-Identifier: Apache-2.0
qd_module(collection
  SOURCES collection.cpp read/facet_merge.cpp hash_ring.cpp shard_map.cpp write/rerouted_write.cpp local/local_shard.cpp local/open_shard_cache.cpp read/ordered_pages.cpp read/query_fan_out.cpp read/query_merge.cpp local/rate_limits.cpp
          write/multi_key_write.cpp write/shard_cleanup.cpp shard_client.cpp write/multi_shard_write.cpp read/statistics_request.cpp unusable_shard.cpp write/update_router.cpp local/usage_meter.cpp local/write_fence.cpp
  TESTS collection_test.cpp read/facet_merge_test.cpp local/idle_shards_test.cpp local/index_loading_test.cpp shard_map_test.cpp write/rerouted_write_test.cpp local/open_shard_cache_test.cpp read/ordered_pages_test.cpp bounded_tasks_test.cpp
        local/rate_limits_test.cpp write/multi_key_write_test.cpp write/shard_cleanup_test.cpp write/multi_shard_write_test.cpp local/write_fence_test.cpp
        local/term_statistics_test.cpp)
