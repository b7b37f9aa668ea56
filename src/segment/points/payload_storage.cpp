// SPDX-License-Identifier: Apache-2.0
#include "segment/points/payload_storage.hpp"

#include <algorithm>

#include <qdrantd/segment/segment.hpp>

#include "segment/persist/store_keys.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::string_view kEmptyPayload = "{}";

/// This many iterator steps cost about as much as one seek.
constexpr unsigned kStepsMax = 16;

/// The limits of one batch in each(). The count matches the store's own lookup batch.
constexpr std::size_t kPayloadReadBatch = 32;
constexpr std::size_t kPayloadReadBatchBytes = std::size_t{8} << 20;

}  // namespace

Result<std::string_view> PayloadCursor::at(Slot slot) {
    const auto key = slot_key(number_, slot);
    if (!last_ || slot < *last_) iterator_->seek(key);
    last_ = slot;
    for (unsigned step = 0; iterator_->valid() && iterator_->key() < key; ++step) {
        if (step < kStepsMax) {
            iterator_->next();
        } else {
            iterator_->seek(key);
        }
    }
    if (!iterator_->valid()) {
        QD_TRY(iterator_->status());
        return kEmptyPayload;
    }
    return iterator_->key() == key ? iterator_->value() : kEmptyPayload;
}

Result<std::string> PayloadStorage::get(Slot slot) const {
    QD_ASSIGN(auto value, store_.get(kPayloadFamily, slot_key(number_, slot)));
    return value ? std::move(*value) : std::string(kEmptyPayload);
}

Result<std::vector<std::string>> PayloadStorage::get_many(std::span<const Slot> slots) const {
    std::vector<std::string> out;
    if (slots.empty()) return out;
    std::vector<std::string> keys;
    keys.reserve(slots.size());
    for (const auto slot : slots)
        keys.push_back(slot_key(number_, slot));
    QD_ASSIGN(auto values, store_.get_many(kPayloadFamily, keys));
    out.reserve(slots.size());
    for (auto& value : values) {
        out.push_back(value ? std::move(*value) : std::string(kEmptyPayload));
    }
    return out;
}

Status PayloadStorage::each(std::span<const Slot> slots,
                            const std::function<Status(std::size_t, std::string)>& visit) const {
    for (std::size_t at = 0; at < slots.size();) {
        const auto count_by_size =
            std::max<std::size_t>(kPayloadReadBatchBytes / largest_.load(), 1);
        const auto n = std::min({kPayloadReadBatch, count_by_size, slots.size() - at});
        QD_ASSIGN(auto read, get_many(slots.subspan(at, n)));
        for (auto& payload : read) {
            record_size(payload.size());
            QD_TRY(visit(at++, std::move(payload)));
        }
    }
    return {};
}

void PayloadStorage::record_size(std::size_t bytes) const {
    auto largest = largest_.load(std::memory_order_relaxed);
    while (bytes > largest && !largest_.compare_exchange_weak(largest, bytes)) {
    }
}

PayloadCursor PayloadStorage::cursor(Slot from) const {
    return {store_.iterate(kPayloadFamily, slot_key(number_, from), segment_end(number_)), number_};
}

PayloadCursor PayloadStorage::scan(Slot from) const {
    return {store_.scan(kPayloadFamily, slot_key(number_, from), segment_end(number_)), number_};
}

void PayloadStorage::put(Slot slot, std::string_view json, storage::WriteBatch& batch) const {
    if (json.size() <= kEmptyPayload.size()) {
        erase(slot, batch);
    } else {
        record_size(json.size());
        batch.put(kPayloadFamily, slot_key(number_, slot), json);
    }
}

void PayloadStorage::erase(Slot slot, storage::WriteBatch& batch) const {
    batch.erase(kPayloadFamily, slot_key(number_, slot));
}

}  // namespace qdrantd::segment
