// SPDX-License-Identifier: Apache-2.0
// A small file outside the store that says how far the store was made durable. RocksDB takes damage
// in the middle of its WAL for the end of the log and opens happily; a store that comes back with
// less than the mark has lost something and must not be served. How to use: create() when a shard
// is made, advance() after each sync and before its answer, persist() at checkpoints. The mark
// itself reaches the disk when the kernel writes it, so after a power loss it may be old, never too
// new. Format: docs/formats/shard-store.md. Thread safety: advance() and persist() from any thread.
// Ownership: owns its file. Errors: those of storage::WatermarkFile.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/storage/watermark_file.hpp>

#include "shard/log/log_record.hpp"

namespace qdrantd::shard {

class DurableWatermark {
  public:
    static Result<std::unique_ptr<DurableWatermark>> create(const std::string& path,
                                                       std::uint64_t identity);
    static Result<std::unique_ptr<DurableWatermark>> open(const std::string& path);

    [[nodiscard]] std::uint64_t identity() const { return identity_; }
    [[nodiscard]] LogPosition position() const;
    /// Everything up to `position` is on the disk. Lower positions change nothing.
    Status advance(LogPosition position);
    Status persist() { return file_->persist(); }
    /// The log is about to be cut behind `position`, which is durable: the mark must not ask for
    /// more. On the disk when it returns.
    Status lower(LogPosition position);

  private:
    explicit DurableWatermark(std::unique_ptr<storage::WatermarkFile> file)
        : file_(std::move(file)), identity_(file_->numbers()[0]) {}
    /// REQUIRES: mutex_ is held.
    [[nodiscard]] LogPosition stored_position() const;

    const std::unique_ptr<storage::WatermarkFile> file_;
    const std::uint64_t identity_;
    mutable std::mutex mutex_;
};

}  // namespace qdrantd::shard
