// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/variable_length_column.hpp"

namespace qdrantd::segment {

Status VariableLengthColumn::put(Slot slot, const model::VectorValue* value) {
    set_present(slot, value != nullptr);
    if (value == nullptr) {
        rows_.skip(slot);
        return {};
    }
    QD_ASSIGN(const auto record, rows_.add(slot, record_bytes(*value)));
    encode(*value, record);
    return {};
}

Status VariableLengthColumn::load(const SegmentManifest& manifest) {
    if (manifest.slots > 0) reserve_presence(manifest.slots - 1);
    const auto* saved = manifest.find_vector(name());
    if (saved == nullptr) return {};
    if (saved->kind != self_.kind || saved->dimension != self_.dimension ||
        saved->datatype != self_.datatype) {
        return Error{ErrorCode::kFormat,
                     "vector field '" + name() + "' is not the one the segment was written with"};
    }
    return rows_.load(manifest);
}

Status VariableLengthColumn::save_vectors(Slot slots, SegmentManifest& manifest) {
    QD_TRY(rows_.save(slots, manifest, offloads_to_disk()));
    manifest.vectors.push_back(self_);
    list_graph(manifest.vectors.back(), manifest);
    return {};
}

}  // namespace qdrantd::segment
