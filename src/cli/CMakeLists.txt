# SPDX-License-Identifier: Apache-2.0
qd_module(cli
  SOURCES
    api_key.cpp
    arguments.cpp
    array_file.cpp
    array_records.cpp
    backups.cpp
    bench.cpp
    cell_text.cpp
    collection_recipe.cpp
    collections.cpp
    completion.cpp
    copy.cpp
    csv_layout.cpp
    csv_reader.cpp
    csv_records.cpp
    diagnosis.cpp
    doctor.cpp
    drain.cpp
    export.cpp
    filter_text.cpp
    import.cpp
    input_file.cpp
    json.cpp
    json_records.cpp
    latencies.cpp
    output_file.cpp
    overview.cpp
    plain_text.cpp
    point_pages.cpp
    point_text.cpp
    query.cpp
    raw_json.cpp
    record_source.cpp
    run.cpp
    server.cpp
    status.cpp
    terminal.cpp
    text_input.cpp
    uploader.cpp
    work_mark.cpp
    formula_escape.cpp
  TESTS
    arguments_test.cpp
    cell_text_test.cpp
    csv_test.cpp
    diagnosis_test.cpp
    filter_text_test.cpp
    plain_text_test.cpp
    record_source_test.cpp
    server_test.cpp
    text_input_test.cpp
  FUZZ csv_fuzz.cpp
  FUZZED cell_text.cpp csv_layout.cpp csv_reader.cpp formula_escape.cpp json.cpp plain_text.cpp point_text.cpp
  TEST_LINK simdjson::simdjson
  LINK PRIVATE simdjson::simdjson ZLIB::ZLIB OpenSSL::Crypto CLI11::CLI11)
