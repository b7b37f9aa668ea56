# SPDX-License-Identifier: Apache-2.0
qd_module(segment
  SOURCES
    segment.cpp
    segment_stats.cpp
    columns/dense_column.cpp
    columns/graph_manager.cpp
    columns/inner_vectors.cpp
    columns/multi_vector_column.cpp
    columns/record_storage.cpp
    columns/sparse_vector_column.cpp
    columns/unconfigured_column.cpp
    columns/variable_length_column.cpp
    columns/vector_column.cpp
    columns/vector_columns.cpp
    columns/vector_graph.cpp
    persist/block_file.cpp
    persist/checkpointer.cpp
    persist/chunk_files.cpp
    persist/closed_segment.cpp
    persist/index_values_file.cpp
    persist/mapped_chunks.cpp
    persist/points_file.cpp
    persist/quantized_files.cpp
    persist/segment_loader.cpp
    persist/segment_manifest.cpp
    persist/store_keys.cpp
    points/filter_cache.cpp
    points/id_order.cpp
    points/id_table.cpp
    points/id_tracker.cpp
    points/indexed_payloads.cpp
    points/payload_index_load.cpp
    points/payload_storage.cpp
    points/point_table.cpp
    points/read_view.cpp
    query/cheap_query.cpp
    query/payload_ranking.cpp
    query/point_filter.cpp
    query/point_reads.cpp
    query/query_plan.cpp
    query/ranked_query.cpp
    search/dense_search.cpp
    search/example_search.cpp
    search/idf_weights.cpp
    search/multi_vector_search.cpp
    search/pruned_scan.cpp
    search/query_vector.cpp
    search/ranking_score.cpp
    search/search_settings.cpp
    search/sparse_search.cpp
    write/mutation.cpp
    write/segment_writer.cpp
    write/vector_encoding.cpp
  TESTS
    segment_concurrency_test.cpp
    segment_deferred_test.cpp
    segment_differential_test.cpp
    segment_memory_test.cpp
    segment_model_test.cpp
    segment_test.cpp
    segment_vector_types_test.cpp
    columns/graph_manager_test.cpp columns/vector_graph_test.cpp
    persist/block_file_test.cpp
    persist/chunk_files_test.cpp
    persist/quantized_files_test.cpp
    persist/segment_reopen_test.cpp
    persist/vector_chunks_test.cpp
    points/filter_cache_test.cpp
    points/id_tracker_test.cpp
    points/payload_index_load_test.cpp
    points/point_table_test.cpp
    query/cheap_query_test.cpp
    query/payload_ranking_test.cpp
    query/query_plan_test.cpp
    query/segment_facet_test.cpp query/segment_ranking_test.cpp
    search/dense_search_test.cpp
    search/example_search_test.cpp
    search/multi_vector_search_test.cpp
    search/pruned_scan_test.cpp search/sparse_search_test.cpp
    write/mutation_test.cpp
  BENCHES segment_bench.cpp
  FUZZ mutation_fuzz.cpp
  FUZZED write/mutation.cpp persist/segment_manifest.cpp persist/store_keys.cpp write/vector_encoding.cpp)
if(QD_FUZZ)
  return()
endif()
target_compile_definitions(segment_test PRIVATE QD_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden")
