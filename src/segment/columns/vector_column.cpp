// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/vector_column.hpp"

#include <qdrantd/model/config/vector_generations.hpp>

namespace qdrantd::segment {

VectorColumn::VectorColumn(const ColumnOptions& options, Kind kind,
                           const model::VectorParams* params) {
    entry_.name = options.name;
    entry_.file_number = options.number;
    entry_.kind = kind;
    if (kind == Kind::kDense) entry_.first = options.first;
    if (params == nullptr) return;
    entry_.dimension = params->size;
    entry_.datatype = params->datatype.value_or(model::Datatype::kFloat32);
    if (configured_name() != name()) entry_.distance = params->distance;
}

std::string VectorColumn::configured_name() const {
    return std::string(model::configured_name(name()));
}

void VectorColumn::count_points(std::span<const Slot> added, std::span<const Slot> removed) {
    std::int64_t change = 0;
    for (const auto& [slots, sign] : {std::pair(added, 1), std::pair(removed, -1)}) {
        for (const auto slot : slots) {
            if (!has(slot)) continue;
            change += sign;
            count_point(slot, sign);
        }
    }
    live_.fetch_add(change, std::memory_order_relaxed);
}

Result<const SegmentManifest::Vector*> VectorColumn::begin_load(const SegmentManifest& manifest) {
    if (manifest.slots > 0) reserve_presence(manifest.slots - 1);
    const auto* saved = manifest.find_vector(name());
    if (saved == nullptr || (saved->kind == entry_.kind && saved->dimension == entry_.dimension &&
                             saved->datatype == entry_.datatype))
        return saved;
    return Error{ErrorCode::kFormat,
                 "vector '" + name() + "' was stored with a different kind, dimension or datatype"};
}

}  // namespace qdrantd::segment
