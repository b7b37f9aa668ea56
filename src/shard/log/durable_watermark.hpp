// SPDX-License-Identifier: Apache-2.0
// A small file outside the store that records how far the log is durable. RocksDB treats corruption
// in the middle of its WAL as the end of the WAL and opens normally. A store that recovers less
// than the watermark has therefore lost data and must not be served.
// Usage: create() it with the shard, advance() it after each sync and before acknowledging, and
// persist() it at checkpoints. In between, a power loss may leave it too low, but never too high.
// Thread safety: advance() and persist() are thread-safe.
// Errors: those of storage::WatermarkFile.
// Format: docs/formats/shard-store.md.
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
    /// Records that everything up to `position` is durable. Lower positions are ignored.
    Status advance(LogPosition position);
    Status persist() { return file_->persist(); }
    /// Durably lowers the watermark before the log is truncated after `position`.
    Status lower(LogPosition position);

  private:
    explicit DurableWatermark(std::unique_ptr<storage::WatermarkFile> file)
        : file_(std::move(file)), identity_(file_->values()[0]) {}
    /// REQUIRES: mutex_ is held.
    [[nodiscard]] LogPosition stored_position() const;

    const std::unique_ptr<storage::WatermarkFile> file_;
    const std::uint64_t identity_;
    mutable std::mutex mutex_;
};

}  // namespace qdrantd::shard
