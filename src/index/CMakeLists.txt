# SPDX-License-Identifier: Apache-2.0
qd_module(index
  SOURCES
    file_handle.cpp
    payload/element_rows.cpp
    quantization/quantization_options.cpp
    field/keyword_index.cpp
    field/number_index.cpp
    field/presence_index.cpp
    field/text_index.cpp
    field/uuid_index.cpp
    field/field_index.cpp
    payload/filter_estimate.cpp
    payload/filter_planner.cpp
    geo/geo_area.cpp
    geo/geo_cells.cpp
    hnsw/bulk/block_codes.cpp
    hnsw/bulk/projected_vectors.cpp
    hnsw/bulk/partitioner.cpp
    quantization/quantized_pages.cpp
    quantization/quantized_vectors.cpp
    hnsw/graph.cpp
    hnsw/graph_copier.cpp
    hnsw/graph_file.cpp
    hnsw/hnsw_compaction.cpp
    hnsw/bulk/group_neighbours.cpp
    hnsw/bulk/level_builder.cpp
    hnsw/bulk/bulk_builder.cpp
    hnsw/node_inserter.cpp
    hnsw/bulk/candidate_table.cpp
    hnsw/bulk/select_nearest.cpp
    hnsw/bulk/principal_components.cpp
    quantization/rescoring.cpp
    quantization/quantizer.cpp
    quantization/bound_pruning.cpp
    hnsw/bulk/staged_job.cpp
    hnsw/duplicate_table.cpp
    hnsw/hnsw_index.cpp
    ivf/centroids.cpp
    ivf/extent_file.cpp
    ivf/generation.cpp
    ivf/ivf_index.cpp
    ivf/list_search.cpp
    ivf/residual_codec.cpp
    ivf/run.cpp
    ivf/trainer.cpp
    payload/path_index.cpp
    payload/payload_index.cpp
    payload/payload_index_values.cpp
    payload/payload_loader.cpp
    payload/value_codec.cpp
    payload/value_records.cpp
    postings/slot_bits.cpp
    postings/slot_list.cpp
    payload/match_bounds.cpp
    text/posting_list.cpp
    text/text_document.cpp
    text/bm25_search.cpp
    sparse/dimension_counts.cpp
    sparse/sparse_bounds.cpp
    sparse/sparse_postings.cpp
    sparse/sparse_query.cpp
    sparse/sparse_scores.cpp
    hnsw/vector_norms.cpp
  TESTS
    bounded_heap_test.cpp
    file_handle_test.cpp
    payload/element_rows_test.cpp
    geo/geo_cells_test.cpp
    hnsw/bulk/bulk_build_test.cpp
    hnsw/bulk/components_test.cpp
    quantization/quantization_test.cpp
    hnsw/hnsw_compaction_test.cpp
    hnsw/hnsw_file_test.cpp
    hnsw/hnsw_filter_test.cpp
    hnsw/hnsw_index_test.cpp
    ivf/ivf_index_test.cpp
    payload/payload_index_property_test.cpp
    payload/payload_index_test.cpp
    payload/payload_index_values_test.cpp
    postings/slot_bits_test.cpp
    postings/slot_list_test.cpp
    payload/match_bounds_test.cpp
    postings/sorted_postings_test.cpp
    text/posting_list_test.cpp
    text/bm25_search_test.cpp
    sparse/sparse_index_test.cpp
    hnsw/hnsw_distribution_test.cpp
  BENCHES
    hnsw/hnsw_bench.cpp
    payload/payload_index_bench.cpp
  LINK PUBLIC roaring::roaring
  TEST_LINK ZLIB::ZLIB)
target_compile_definitions(index_test PRIVATE QD_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden")

# Only hnswlib is compiled for the build machine's CPU, because that is how its users build it.
if(TARGET hnsw_bench)
  target_compile_definitions(hnsw_bench PRIVATE QD_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
  target_sources(hnsw_bench PRIVATE testing/bench_data.cpp testing/hnswlib_baseline.cpp)
  set_source_files_properties(testing/hnswlib_baseline.cpp PROPERTIES COMPILE_OPTIONS "-O3;-march=native;-w")
endif()
