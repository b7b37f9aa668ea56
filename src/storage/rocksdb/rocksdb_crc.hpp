// SPDX-License-Identifier: Apache-2.0
// Our replacement for RocksDB's CRC-32C function, which its public headers do not declare.
#pragma once

#include <cstddef>
#include <cstdint>

namespace rocksdb::crc32c {

// NOLINTNEXTLINE(readability-identifier-naming): RocksDB defines the name.
std::uint32_t Extend(std::uint32_t crc, const char* data, std::size_t size);

}  // namespace rocksdb::crc32c
