# SPDX-License-Identifier: Apache-2.0
qd_module(cluster/transfer
  SOURCES
    blocking_steps.cpp
    directory_store.cpp
    file_copy.cpp
    local_files.cpp
    peer_files.cpp
    s3/s3_address.cpp
    s3/s3_credentials.cpp
    s3/s3_responses.cpp
    s3/s3_retry.cpp
    s3/s3_store.cpp
  TESTS
    byte_rate_limiter_test.cpp
    file_copy_test.cpp
    s3/s3_test.cpp
  FUZZ s3_fuzz.cpp
  FUZZED s3/s3_responses.cpp)
