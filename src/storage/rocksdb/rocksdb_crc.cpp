// SPDX-License-Identifier: Apache-2.0
// CRC-32C for RocksDB. Debian builds the library without the CRC instruction, and the checksum then
// takes 5 % of the cost of a write. The static or dynamic linker resolves this definition before
// the library's own (decision 0017).
#include "storage/rocksdb/rocksdb_crc.hpp"

#include <algorithm>

#include <isa-l/crc.h>

namespace rocksdb::crc32c {

// NOLINTBEGIN(readability-identifier-naming): RocksDB defines the name.
std::uint32_t Extend(std::uint32_t crc, const char* data, std::size_t size) {
    constexpr std::size_t kChunkBytesMax = 1U << 30;  // ISA-L takes the length as an int
    crc = ~crc;
    for (std::size_t done = 0; done < size;) {
        const auto chunk = std::min(size - done, kChunkBytesMax);
        auto* bytes = reinterpret_cast<unsigned char*>(const_cast<char*>(data + done));
        crc = crc32_iscsi(bytes, static_cast<int>(chunk), crc);
        done += chunk;
    }
    return ~crc;
}
// NOLINTEND(readability-identifier-naming)

}  // namespace rocksdb::crc32c

/// An alias with which a test verifies which definition was linked.
extern "C" std::uint32_t qdrantd_rocksdb_crc(std::uint32_t crc, const char* data, std::size_t size)
    __attribute__((alias("_ZN7rocksdb6crc32c6ExtendEjPKcm")));
