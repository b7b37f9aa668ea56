# SPDX-License-Identifier: Apache-2.0
qd_module(index
  SOURCES
    element_rows.cpp
    code_options.cpp
    field/bool_index.cpp
    field/datetime_index.cpp
    field/geo_index.cpp
    field/keyword_index.cpp
    field/number_index.cpp
    field/presence_index.cpp
    field/text_index.cpp
    field/uuid_index.cpp
    field_index.cpp
    filter_estimate.cpp
    filter_planner.cpp
    geo_area.cpp
    geo_cells.cpp
    hnsw/block_codes.cpp
    hnsw/block_rows.cpp
    hnsw/carver.cpp
    hnsw/code_pages.cpp
    hnsw/coded_rows.cpp
    hnsw/graph.cpp
    hnsw/graph_file.cpp
    hnsw/group_pairs.cpp
    hnsw/level_links.cpp
    hnsw/link_batch.cpp
    hnsw/linker.cpp
    hnsw/near_table.cpp
    hnsw/nearest.cpp
    hnsw/principal_directions.cpp
    hnsw/rescoring.cpp
    hnsw/row_coder.cpp
    hnsw/sieve.cpp
    hnsw/staged_work.cpp
    hnsw/twin_table.cpp
    hnsw_index.cpp
    path_index.cpp
    payload_index.cpp
    payload_index_values.cpp
    payload_loading.cpp
    slot_list.cpp
    slot_span.cpp
    text/posting_list.cpp
    text/text_document.cpp
    text/text_ranking.cpp
    sparse/dimension_counts.cpp
    sparse/sparse_bounds.cpp
    sparse/sparse_lists.cpp
    sparse/sparse_query.cpp
    sparse/sparse_scores.cpp
    hnsw/row_lengths.cpp
  TESTS
    element_rows_test.cpp
    geo_cells_test.cpp
    hnsw_batch_test.cpp
    hnsw/link_batch_parts_test.cpp
    hnsw_codes_test.cpp
    hnsw_file_test.cpp
    hnsw_filter_test.cpp
    hnsw_index_test.cpp
    payload_index_property_test.cpp
    payload_index_test.cpp
    payload_index_values_test.cpp
    slot_list_test.cpp
    slot_span_test.cpp
    sorted_postings_test.cpp
    text/posting_list_test.cpp
    text/text_ranking_test.cpp
    sparse_index_test.cpp
    hnsw_distribution_test.cpp
  BENCHES
    hnsw_bench.cpp
    payload_index_bench.cpp
  LINK PUBLIC roaring::roaring
  TEST_LINK ZLIB::ZLIB)
target_compile_definitions(index_test PRIVATE QD_GOLDEN_FOLDER="${CMAKE_SOURCE_DIR}/tests/golden")

# The peer is compiled for this machine, as its users do; our own code is not.
if(TARGET hnsw_bench)
  target_compile_definitions(hnsw_bench PRIVATE QD_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
  target_sources(hnsw_bench PRIVATE bench_data.cpp hnswlib_peer.cpp)
  set_source_files_properties(hnswlib_peer.cpp PROPERTIES COMPILE_OPTIONS "-O3;-march=native;-w")
endif()
