// SPDX-License-Identifier: Apache-2.0
// CRC-32C for RocksDB. Debian builds the library without the processor's instruction for it, and
// then this sum takes a twentieth of what writes cost. The linker, or the dynamic one for a shared
// library, finds this function before the library's own (docs/decisions/0017-crc-for-rocksdb.md).
// Thread safety: pure.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include <isa-l/crc.h>

namespace rocksdb::crc32c {

// NOLINTBEGIN(readability-identifier-naming): theirs
std::uint32_t Extend(std::uint32_t crc, const char* data, std::size_t size);

std::uint32_t Extend(std::uint32_t crc, const char* data, std::size_t size) {
    constexpr std::size_t kMost = 1U << 30;  // it counts in int
    crc = ~crc;
    for (std::size_t done = 0; done < size;) {
        const auto part = std::min(size - done, kMost);
        auto* bytes = reinterpret_cast<unsigned char*>(const_cast<char*>(data + done));
        crc = crc32_iscsi(bytes, static_cast<int>(part), crc);
        done += part;
    }
    return ~crc;
}
// NOLINTEND(readability-identifier-naming)

}  // namespace rocksdb::crc32c

/// Another name, by which a test tells whose function was linked.
extern "C" std::uint32_t qdrantd_rocksdb_crc(std::uint32_t crc, const char* data, std::size_t size)
    __attribute__((alias("_ZN7rocksdb6crc32c6ExtendEjPKcm")));
