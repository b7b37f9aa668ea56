# SPDX-License-Identifier: Apache-2.0
qd_module(collection
  SOURCES collection.cpp facet_merge.cpp hash_ring.cpp keyed_shards.cpp keyed_write.cpp local_shard.cpp open_shards.cpp ordered_pages.cpp query_fan_out.cpp query_merge.cpp rate_limits.cpp
          several_keys_write.cpp shard_cleanup.cpp shard_client.cpp spread_write.cpp statistics_request.cpp unusable_shard.cpp update_router.cpp work_meter.cpp write_fence.cpp
  TESTS collection_test.cpp facet_merge_test.cpp idle_shards_test.cpp index_loading_test.cpp keyed_shards_test.cpp keyed_write_test.cpp open_shards_test.cpp ordered_pages_test.cpp parallel_tasks_test.cpp
        rate_limits_test.cpp several_keys_write_test.cpp shard_cleanup_test.cpp spread_write_test.cpp write_fence_test.cpp)
