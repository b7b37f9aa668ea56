# SPDX-License-Identifier: Apache-2.0
qd_module(audit
  SOURCES
    completed_request.cpp
    audit_log.cpp
    event.cpp
    file_names.cpp
    reverse_line_reader.cpp
    log_files.cpp
    rejection_limiter.cpp
    search.cpp
  TESTS
    audit_log_test.cpp
    event_test.cpp
    rejection_limiter_test.cpp
    search_test.cpp
  TEST_LINK nlohmann_json::nlohmann_json)
