// SPDX-License-Identifier: Apache-2.0
// A small file beside the metadata store that says how many of its writes are durable. RocksDB
// takes damage in the middle of its log for the end of it and opens happily; a store that comes
// back with less than the mark may have forgotten a vote and must not be used.
// How to use: create() for a new store, advance() after each synced write; persist() where even a
// power loss must not age the mark. Format: docs/formats/meta-store.md. Thread safety: none.
// Ownership: owns its file. Errors: those of storage::WatermarkFile.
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

    /// Which store it speaks of.
    [[nodiscard]] std::uint64_t store_number() const { return file_->numbers()[1]; }
    [[nodiscard]] std::uint64_t writes() const { return file_->numbers()[2]; }
    Status advance(std::uint64_t writes);
    Status persist() { return file_->persist(); }

  private:
    explicit StoreWatermark(std::unique_ptr<storage::WatermarkFile> file) : file_(std::move(file)) {}

    std::unique_ptr<storage::WatermarkFile> file_;
};

}  // namespace qdrantd::consensus
