// SPDX-License-Identifier: Apache-2.0
// Append-only files whose covered part is checked by an XXH3 checksum per 1 MiB block. The
// checksums are kept in the segment's manifest, so that a file that was swapped, cut or left from
// another time is found out, too. Thread safety: free functions; one writer per file. Errors: kIo,
// kInsufficientStorage; who reads or looks gives kChecksum for a missing, short or damaged file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/segment/segment.hpp>

namespace qdrantd::segment {

inline constexpr std::size_t kBlockBytes = 1UL << 20;

/// Writes `bytes` at `offset` of the open file `path`.
Status write_at(int file, const std::string& path, std::uint64_t offset,
                std::span<const std::byte> bytes);
/// Writes `bytes` at `offset` of the file (made if missing) and makes them durable.
Status write_durably(const std::string& path, std::uint64_t offset,
                     std::span<const std::byte> bytes);
/// Whether the file is there, and as long as its covered part: costs no reading.
Status check_length(const std::string& directory, const SegmentManifest::File& file);
/// Extends `file` to cover `content`, of which the first file.bytes are covered already.
void extend_checksums(SegmentManifest::File& file, std::span<const std::byte> content);
/// Reads the covered part into `target`, which has file.bytes bytes, and verifies it.
Status read_verified(const std::string& path, const SegmentManifest::File& file,
                     std::span<std::byte> target);
/// Reads one block of it into `target`, of that block's size, and verifies it.
Status read_verified_block(const std::string& path, const SegmentManifest::File& file,
                           std::size_t block, std::span<std::byte> target);
/// Covers a whole file that somebody else wrote.
Result<SegmentManifest::File> checksum_file(const std::string& directory, const std::string& name);
/// As read_verified, without keeping the content.
Status verify_file(const std::string& directory, const SegmentManifest::File& file,
                   const std::function<Status()>& check_cancelled = {});

}  // namespace qdrantd::segment
