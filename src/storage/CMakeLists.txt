# SPDX-License-Identifier: Apache-2.0
qd_module(storage
  SOURCES
    archive.cpp
    archive_random.cpp
    disk_budget.cpp
    file.cpp
    memory_store.cpp
    rocksdb/disk_budget_file_system.cpp
    rocksdb/lazy_directory_file_system.cpp
    rocksdb/manifest_watermark.cpp
    rocksdb/rocksdb_crc.cpp
    rocksdb/rocksdb_options.cpp
    rocksdb/rocksdb_store.cpp
    rocksdb/write_batch.cpp
    sha256.cpp
    watermark_file.cpp
  TESTS
    archive_test.cpp
    disk_budget_test.cpp
    file_test.cpp
    kv_store_test.cpp
    rocksdb/disk_budget_file_system_test.cpp
    rocksdb/manifest_watermark_test.cpp
    rocksdb/rocksdb_crc_test.cpp
    watermark_file_test.cpp
  LINK PRIVATE RocksDB::rocksdb-shared LibArchive::LibArchive OpenSSL::Crypto PkgConfig::isal
  TEST_LINK RocksDB::rocksdb-shared LibArchive::LibArchive
  FUZZ archive_fuzz.cpp
  FUZZED archive.cpp file.cpp sha256.cpp)
if(QD_FUZZ)
  return()
endif()

# Only RocksDB calls our CRC-32C function, so the linker must be told to keep it.
target_link_options(qd_storage INTERFACE "LINKER:--undefined=_ZN7rocksdb6crc32c6ExtendEjPKcm")

# A simulated disk that loses power, fills up and fails. Only tests link it.
add_library(qd_storage_testing STATIC testing/fault_injection_disk.cpp)
target_include_directories(qd_storage_testing PUBLIC "${CMAKE_SOURCE_DIR}/include" PRIVATE "${CMAKE_SOURCE_DIR}/src")
target_link_libraries(qd_storage_testing PUBLIC qd_storage PRIVATE qd_warnings RocksDB::rocksdb-shared)
qd_precompile(qd_storage_testing base)
