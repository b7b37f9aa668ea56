// SPDX-License-Identifier: Apache-2.0
// Tar files with bounded memory, and the SHA-256 that is told of them; libarchive and OpenSSL
// behind it (archive.cpp). How to use: ArchiveWriter::create(), add…(), finish(); destroyed before
// that it removes what it wrote. extract_archive() takes what came from anybody: only regular files
// and folders, never outside of the target, never more bytes than the archive has.
// Thread safety: a writer belongs to one thread; free functions. Ownership: owns its descriptor.
// Errors: kIo, kInsufficientStorage; kBadInput for what is no such archive; those of `check_cancelled`,
// which is asked between parts.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::storage {

using CancellationCheck = std::function<Status()>;

struct ArchiveSummary {
    std::uint64_t bytes = 0;
    std::string sha256;  // 64 lower-case hex digits
};

class ArchiveWriter {
  public:
    /// REQUIRES: nothing is at `path`.
    static Result<std::unique_ptr<ArchiveWriter>> create(const std::string& path,
                                                         CancellationCheck check_cancelled = {});
    virtual ~ArchiveWriter() = default;
    virtual Status add_bytes(const std::string& name, std::string_view bytes) = 0;
    /// The first `bytes` of the file at `path`; kChecksum where it has fewer.
    virtual Status add_file(const std::string& name, const std::string& path,
                            std::uint64_t bytes) = 0;
    /// The file is durable then; its name is so after sync_directory().
    virtual Result<ArchiveSummary> finish() = 0;
};

struct ExtractLimits {
    std::uint64_t entries_max = 1'000'000;
};

/// Everything in the archive, durable, in the new folder. Removes the folder after an error.
Status extract_archive(const std::string& path, const std::string& directory,
                       const ExtractLimits& limits, const CancellationCheck& check_cancelled = {});
/// 64 lower-case hex digits.
std::string sha256_of(std::string_view bytes);
Result<std::string> sha256_of_file(const std::string& path, const CancellationCheck& check_cancelled = {});

}  // namespace qdrantd::storage
