# SPDX-License-Identifier: Apache-2.0
qd_module(cli
  SOURCES
    client/api_key.cpp
    arguments.cpp
    formats/npy_file.cpp
    formats/npy_records.cpp
    commands/backups.cpp
    commands/bench.cpp
    formats/column_profile.cpp
    client/collection_spec.cpp
    commands/collections.cpp
    completion.cpp
    commands/copy.cpp
    formats/csv_layout.cpp
    formats/csv_reader.cpp
    formats/csv_records.cpp
    commands/diagnosis.cpp
    commands/doctor.cpp
    commands/drain.cpp
    commands/export.cpp
    formats/filter_syntax.cpp
    commands/import.cpp
    io/input_file.cpp
    formats/json.cpp
    formats/json_records.cpp
    commands/latencies.cpp
    io/output_file.cpp
    client/overview.cpp
    io/text_format.cpp
    client/point_scroller.cpp
    formats/point_json.cpp
    commands/query.cpp
    formats/raw_json.cpp
    formats/record_source.cpp
    run.cpp
    client/rest_client.cpp
    commands/status.cpp
    io/terminal.cpp
    io/text_input.cpp
    client/uploader.cpp
    io/resume_file.cpp
    formats/formula_escape.cpp
  TESTS
    arguments_test.cpp
    formats/column_profile_test.cpp
    formats/csv_test.cpp
    commands/diagnosis_test.cpp
    formats/filter_syntax_test.cpp
    io/text_format_test.cpp
    formats/record_source_test.cpp
    client/rest_client_test.cpp
    io/text_input_test.cpp
  FUZZ csv_fuzz.cpp
  FUZZED formats/column_profile.cpp formats/csv_layout.cpp formats/csv_reader.cpp formats/formula_escape.cpp formats/json.cpp io/text_format.cpp formats/point_json.cpp
  TEST_LINK simdjson::simdjson
  LINK PRIVATE simdjson::simdjson ZLIB::ZLIB OpenSSL::Crypto CLI11::CLI11)
