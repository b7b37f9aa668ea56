// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/variable_length_column.hpp"

namespace qdrantd::segment {

Status VariableLengthColumn::put(Slot slot, const model::VectorValue* value) {
    set_present(slot, value != nullptr);
    if (value == nullptr) {
        storage_.skip(slot);
        return {};
    }
    QD_ASSIGN(const auto record, storage_.add(slot, record_bytes(*value)));
    encode(*value, record);
    return {};
}

Status VariableLengthColumn::load(const SegmentManifest& manifest) {
    QD_ASSIGN(const auto* saved, begin_load(manifest));
    return saved == nullptr ? Status() : storage_.load(manifest);
}

Status VariableLengthColumn::save_vectors(Slot slots, SegmentManifest& manifest) {
    QD_TRY(storage_.save(slots, manifest, offloads_to_disk()));
    manifest.vectors.push_back(manifest_entry());
    return {};
}

model::VectorMemory VariableLengthColumn::memory(Slot /*end*/) const {
    model::VectorMemory usage;
    const std::uint64_t resident = storage_.resident_bytes();
    usage.storage.ram_bytes = resident;
    if (!storage_.on_disk() && !offloads_to_disk())
        usage.storage.expected_cache_bytes = storage_.mapped_bytes();
    // Whatever a subclass holds in addition to its records counts as its index.
    const std::uint64_t total_bytes = bytes();
    usage.index.ram_bytes = total_bytes - std::min(total_bytes, resident);
    return usage;
}

}  // namespace qdrantd::segment
