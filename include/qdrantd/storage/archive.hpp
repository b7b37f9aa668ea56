// SPDX-License-Identifier: Apache-2.0
// Writes and extracts tar files in bounded memory, and computes their SHA-256, using libarchive and
// OpenSSL.
// Usage: call ArchiveWriter::create(), add entries, and finish(). A writer that is destroyed
// unfinished removes its file. extract_archive() is safe for untrusted input: it creates only
// regular files and directories, never outside the target, and never more bytes than the archive
// contains.
// Thread safety: a writer belongs to one thread. The free functions are thread-safe.
// Errors: kIo, kInsufficientStorage, kBadInput for a malformed archive, and any error of
// `check_cancelled`, which is called between blocks.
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
    /// REQUIRES: `path` does not exist.
    static Result<std::unique_ptr<ArchiveWriter>> create(const std::string& path);
    virtual ~ArchiveWriter() = default;
    /// Begins a file of that size, whose content append() then supplies.
    virtual Status begin_entry(const std::string& name, std::uint64_t bytes) = 0;
    virtual Status append(std::string_view bytes) = 0;
    Status add_bytes(const std::string& name, std::string_view bytes) {
        QD_TRY(begin_entry(name, bytes.size()));
        return append(bytes);
    }
    /// Syncs the file. The caller makes its directory entry durable with sync_directory().
    virtual Result<ArchiveSummary> finish() = 0;
};

struct ExtractLimits {
    std::uint64_t entries_max = 1'000'000;
};

/// Durably extracts the archive into a new directory, which is removed again on error.
Status extract_archive(const std::string& path, const std::string& directory,
                       const ExtractLimits& limits, const CancellationCheck& check_cancelled = {});
/// Both return 64 lower-case hex digits.
std::string sha256_of(std::string_view bytes);
Result<std::string> sha256_of_file(const std::string& path,
                                   const CancellationCheck& check_cancelled = {});

}  // namespace qdrantd::storage
