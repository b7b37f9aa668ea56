// SPDX-License-Identifier: Apache-2.0
#include "consensus/store_watermark.hpp"

namespace qdrantd::consensus {

namespace {

// The fields are the file's own counter, the store number and the number of writes.
constexpr storage::WatermarkFile::Layout kLayout{.version = 1, .count = 3, .counter_index = 0};

}  // namespace

Result<std::unique_ptr<StoreWatermark>> StoreWatermark::create(const std::string& path,
                                                               std::uint64_t store_number,
                                                               std::uint64_t writes) {
    QD_ASSIGN(auto file, storage::WatermarkFile::create(path, kLayout, {0, store_number, writes}));
    return std::unique_ptr<StoreWatermark>(new StoreWatermark(std::move(file)));
}

Result<std::unique_ptr<StoreWatermark>> StoreWatermark::open(const std::string& path) {
    QD_ASSIGN(auto file, storage::WatermarkFile::open(path, kLayout));
    return std::unique_ptr<StoreWatermark>(new StoreWatermark(std::move(file)));
}

Status StoreWatermark::advance(std::uint64_t writes) {
    return file_->write({0, store_number(), writes});
}

}  // namespace qdrantd::consensus
