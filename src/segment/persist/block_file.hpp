// SPDX-License-Identifier: Apache-2.0
// Append-only files with one XXH3 checksum per 1 MiB block. The checksums are in the segment's
// manifest, so they also detect a file that was swapped, truncated or left over from earlier.
// Errors: kIo, kInsufficientStorage. Reads and checks return kChecksum for a missing, truncated or
// corrupt file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include <qdrantd/segment/segment_manifest.hpp>

namespace qdrantd::segment {

inline constexpr std::size_t kBlockBytes = 1UL << 20;

/// Writes `bytes` at `offset` and syncs the file, creating it if necessary.
Status write_durably(const std::string& path, std::uint64_t offset,
                     std::span<const std::byte> bytes);
/// Extends the checksums of `file` to all of `content`, whose first file.bytes they cover already.
void extend_checksums(SegmentManifest::File& file, std::span<const std::byte> content);
/// Durably appends to an immutable file that is being written, and removes the file on failure.
/// REQUIRES: the file ends at a block boundary.
Status append_blocks(const std::string& directory, SegmentManifest::File& file,
                     std::span<const std::byte> bytes);
/// Returns `prefix` followed by the next number after `last_number` for which no file exists. A
/// name must never be reused, because the current durable manifest may still refer to it.
std::string unused_file_name(const std::string& directory, const std::string& prefix,
                             std::uint64_t& last_number);
/// Computes the checksums of an existing file.
Result<SegmentManifest::File> checksum_file(const std::string& directory, const std::string& name);

/// Checks that the file exists and is at least file.bytes long, without reading it.
Status check_length(const std::string& directory, const SegmentManifest::File& file);
/// Reads and verifies the whole blocks from `first_block` on that fill `target`.
Status read_verified(const std::string& directory, const SegmentManifest::File& file,
                     std::span<std::byte> target, std::size_t first_block = 0);
/// Reads and verifies the covered part of the file, and discards the content.
Status verify_file(const std::string& directory, const SegmentManifest::File& file,
                   const std::function<Status()>& check_cancelled = {});

}  // namespace qdrantd::segment
