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
    if (manifest.slots > 0) reserve_presence(manifest.slots - 1);
    const auto* saved = manifest.find_vector(name());
    if (saved == nullptr) return {};
    if (saved->kind != manifest_entry_.kind || saved->dimension != manifest_entry_.dimension ||
        saved->datatype != manifest_entry_.datatype) {
        return Error{
            ErrorCode::kFormat,
            "vector '" + name() + "' was stored with a different kind, dimension or datatype"};
    }
    return storage_.load(manifest);
}

Status VariableLengthColumn::save_vectors(Slot slots, SegmentManifest& manifest) {
    QD_TRY(storage_.save(slots, manifest, offloads_to_disk()));
    manifest.vectors.push_back(manifest_entry_);
    list_graph(manifest.vectors.back(), manifest);
    return {};
}

}  // namespace qdrantd::segment
