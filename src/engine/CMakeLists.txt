# SPDX-License-Identifier: Apache-2.0
qd_module(engine
  SOURCES block_file.cpp bounded_scan.cpp code_files.cpp counted_slots.cpp effect.cpp given_vector.cpp id_order.cpp id_table.cpp idf_weights.cpp
          inner_rows.cpp kept_candidates.cpp kept_field.cpp mapped_chunks.cpp multi_field.cpp multi_search.cpp payload_loading.cpp payload_ranking.cpp
          payload_storage.cpp point_directory.cpp point_filter.cpp query_plan.cpp ranking_score.cpp read_view.cpp
          record_field.cpp record_rows.cpp saved_chunks.cpp segment.cpp segment_facet.cpp segment_manifest.cpp
          segment_memory.cpp segment_open.cpp segment_points.cpp segment_query.cpp segment_read.cpp segment_rename.cpp
          segment_search.cpp segment_short.cpp segment_upkeep.cpp segment_vectors.cpp segment_write.cpp sparse_field.cpp sparse_search.cpp
          store_keys.cpp vector_field.cpp vector_graph.cpp vector_graphs.cpp vector_value.cpp example_search.cpp
  TESTS block_file_test.cpp bounded_scan_test.cpp code_files_test.cpp effect_test.cpp kept_candidates_test.cpp
        multi_search_test.cpp payload_loading_test.cpp payload_ranking_test.cpp point_directory_test.cpp
        query_plan_test.cpp segment_concurrency_test.cpp segment_differential_test.cpp segment_facet_test.cpp
        segment_hidden_test.cpp segment_kinds_test.cpp segment_memory_test.cpp segment_model_test.cpp
        segment_ranking_test.cpp segment_reopen_test.cpp segment_search_test.cpp segment_short_test.cpp segment_test.cpp
        sparse_search_test.cpp vector_chunks_test.cpp vector_graph_test.cpp example_search_test.cpp
  BENCHES segment_bench.cpp
  FUZZ effect_fuzz.cpp
  FUZZED effect.cpp segment_manifest.cpp store_keys.cpp vector_value.cpp)
if(QD_FUZZ)
  return()
endif()
target_compile_definitions(engine_test PRIVATE QD_GOLDEN_FOLDER="${CMAKE_SOURCE_DIR}/tests/golden")
