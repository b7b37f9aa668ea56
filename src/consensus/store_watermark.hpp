// SPDX-License-Identifier: Apache-2.0
// A small file beside the metadata store that records how many of the store's writes are durable.
// RocksDB mistakes corruption in the middle of its WAL for the end of the WAL and opens without an
// error. A store that comes back behind the watermark may have forgotten a vote and must not be
// used. Call advance() after each synced write, and persist() if the watermark itself must survive
// a power loss.
// Thread safety: none.
// Errors: those of storage::WatermarkFile.
// Format: docs/formats/meta-store.md.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/storage/watermark_file.hpp>

namespace qdrantd::consensus {

class StoreWatermark {
  public:
    static Result<std::unique_ptr<StoreWatermark>> create(const std::string& path,
                                                          std::uint64_t store_number,
                                                          std::uint64_t writes);
    static Result<std::unique_ptr<StoreWatermark>> open(const std::string& path);

    /// Identifies the store that the watermark belongs to.
    [[nodiscard]] std::uint64_t store_number() const { return file_->values()[1]; }
    [[nodiscard]] std::uint64_t writes() const { return file_->values()[2]; }
    Status advance(std::uint64_t writes);
    Status persist() { return file_->persist(); }

  private:
    explicit StoreWatermark(std::unique_ptr<storage::WatermarkFile> file)
        : file_(std::move(file)) {}

    std::unique_ptr<storage::WatermarkFile> file_;
};

}  // namespace qdrantd::consensus
