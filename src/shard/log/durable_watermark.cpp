// SPDX-License-Identifier: Apache-2.0
#include "shard/log/durable_watermark.hpp"

namespace qdrantd::shard {

namespace {

// The values are the shard's identity, the write count, the epoch and the sequence number.
constexpr storage::WatermarkFile::Layout kLayout{.version = 1, .count = 4, .counter_index = 1};

}  // namespace

Result<std::unique_ptr<DurableWatermark>> DurableWatermark::create(const std::string& path,
                                                                   std::uint64_t identity) {
    QD_ASSIGN(auto file, storage::WatermarkFile::create(path, kLayout, {identity}));
    return std::unique_ptr<DurableWatermark>(new DurableWatermark(std::move(file)));
}

Result<std::unique_ptr<DurableWatermark>> DurableWatermark::open(const std::string& path) {
    QD_ASSIGN(auto file, storage::WatermarkFile::open(path, kLayout));
    return std::unique_ptr<DurableWatermark>(new DurableWatermark(std::move(file)));
}

LogPosition DurableWatermark::position() const {
    const std::lock_guard lock(mutex_);
    return stored_position();
}

Status DurableWatermark::advance(LogPosition position) {
    const std::lock_guard lock(mutex_);
    if (position.seq <= stored_position().seq) return {};
    return file_->write({identity_, 0, position.epoch.value, position.seq.value});
}

Status DurableWatermark::lower(LogPosition position) {
    const std::lock_guard lock(mutex_);
    if (position.seq >= stored_position().seq) return {};
    QD_TRY(file_->write({identity_, 0, position.epoch.value, position.seq.value}));
    return file_->persist();
}

LogPosition DurableWatermark::stored_position() const {
    const auto& stored = file_->values();
    return {Epoch(stored[2]), OpSeq(stored[3])};
}

}  // namespace qdrantd::shard
