// SPDX-License-Identifier: Apache-2.0
// Append-only files with one XXH3 checksum per 1 MiB block. The checksums are in the segment's
// manifest, so they also detect a file that was swapped, truncated or left over from earlier.
//
// Thread safety: free functions; one writer per file.
// Errors: kIo, kInsufficientStorage. Reads and checks return kChecksum for a missing, truncated or
// corrupt file.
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
/// Writes `bytes` at `offset` and syncs the file, creating it if necessary.
Status write_durably(const std::string& path, std::uint64_t offset,
                     std::span<const std::byte> bytes);
/// Checks that the file exists and is at least file.bytes long, without reading it.
Status check_length(const std::string& directory, const SegmentManifest::File& file);
/// Extends the checksums of `file` to all of `content`, whose first file.bytes they cover already.
void extend_checksums(SegmentManifest::File& file, std::span<const std::byte> content);
/// Reads and verifies the covered part of the file. `target` must have file.bytes bytes.
Status read_verified(const std::string& path, const SegmentManifest::File& file,
                     std::span<std::byte> target);
/// Reads and verifies one block. `target` must have the size of that block.
Status read_verified_block(const std::string& path, const SegmentManifest::File& file,
                           std::size_t block, std::span<std::byte> target);
/// Computes the checksums of an existing file.
Result<SegmentManifest::File> checksum_file(const std::string& directory, const std::string& name);
/// Like read_verified(), but discards the content.
Status verify_file(const std::string& directory, const SegmentManifest::File& file,
                   const std::function<Status()>& check_cancelled = {});

}  // namespace qdrantd::segment
