# SPDX-License-Identifier: Apache-2.0
qd_module(segment
  SOURCES persist/block_file.cpp search/pruned_scan.cpp persist/quantized_files.cpp query/slot_selection.cpp write/mutation.cpp search/query_vector.cpp points/id_order.cpp points/id_table.cpp search/idf_weights.cpp
          columns/inner_vectors.cpp query/filter_cache.cpp columns/unconfigured_column.cpp persist/mapped_chunks.cpp columns/multi_vector_column.cpp search/multi_vector_search.cpp points/payload_index_load.cpp query/payload_ranking.cpp
          points/payload_storage.cpp points/id_tracker.cpp query/point_filter.cpp query/query_plan.cpp search/ranking_score.cpp points/read_view.cpp
          columns/variable_length_column.cpp columns/record_storage.cpp persist/startup_chunks.cpp segment.cpp query/segment_facet.cpp persist/segment_manifest.cpp
          segment_memory.cpp persist/segment_open.cpp persist/points_file.cpp query/segment_query.cpp query/segment_read.cpp segment_rename_vectors.cpp
          search/dense_search.cpp query/cheap_query.cpp segment_maintenance.cpp segment_vectors.cpp write/segment_write.cpp columns/sparse_vector_column.cpp search/sparse_search.cpp
          persist/store_keys.cpp columns/dense_column.cpp columns/vector_graph.cpp columns/graph_manager.cpp write/vector_encoding.cpp search/example_search.cpp
  TESTS persist/block_file_test.cpp search/pruned_scan_test.cpp persist/quantized_files_test.cpp write/mutation_test.cpp query/filter_cache_test.cpp
        search/multi_vector_search_test.cpp points/payload_index_load_test.cpp query/payload_ranking_test.cpp points/id_tracker_test.cpp
        query/query_plan_test.cpp segment_concurrency_test.cpp segment_differential_test.cpp query/segment_facet_test.cpp
        segment_deferred_test.cpp segment_vector_types_test.cpp segment_memory_test.cpp segment_model_test.cpp
        query/segment_ranking_test.cpp persist/segment_reopen_test.cpp search/dense_search_test.cpp query/cheap_query_test.cpp segment_test.cpp
        search/sparse_search_test.cpp persist/vector_chunks_test.cpp columns/vector_graph_test.cpp search/example_search_test.cpp
  BENCHES segment_bench.cpp
  FUZZ effect_fuzz.cpp
  FUZZED write/mutation.cpp persist/segment_manifest.cpp persist/store_keys.cpp write/vector_encoding.cpp)
if(QD_FUZZ)
  return()
endif()
target_compile_definitions(segment_test PRIVATE QD_GOLDEN_FOLDER="${CMAKE_SOURCE_DIR}/tests/golden")
