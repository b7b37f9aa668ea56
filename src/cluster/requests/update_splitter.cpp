// SPDX-License-Identifier: Apache-2.0
#include "cluster/requests/update_splitter.hpp"

#include <utility>

#include <qdrantd/shard/update_size.hpp>

namespace qdrantd::cluster {

namespace {

/// A call between peers carries 64 MiB, which must also hold the filter of the update.
constexpr std::size_t kUpdatePartBytesMax = std::size_t{48} << 20;

std::size_t point_bytes(const model::PointVectors& point) {
    return sizeof(point) + shard::vectors_bytes(point.vectors);
}
std::size_t point_bytes(const model::Point& point) {
    return sizeof(point) + shard::vectors_bytes(point.vectors) + point.payload.json().size();
}

template <typename Operation>
std::vector<model::UpdateOperation> split_points(Operation operation) {
    auto points = std::exchange(operation.points, {});
    std::vector<model::UpdateOperation> parts;
    std::size_t part_bytes = 0;
    for (auto& point : points) {
        const auto bytes = point_bytes(point);
        if (parts.empty() || part_bytes + bytes > kUpdatePartBytesMax) {
            parts.emplace_back(operation);
            part_bytes = 0;
        }
        part_bytes += bytes;
        std::get<Operation>(parts.back()).points.push_back(std::move(point));
    }
    return parts;
}

}  // namespace

std::vector<model::UpdateOperation> split_large_update(model::UpdateOperation operation) {
    if (shard::update_bytes(operation) > kUpdatePartBytesMax) {
        if (auto* upsert = std::get_if<model::UpsertPoints>(&operation))
            return split_points(std::move(*upsert));
        if (auto* update = std::get_if<model::UpdateVectors>(&operation))
            return split_points(std::move(*update));
    }
    std::vector<model::UpdateOperation> unsplit;
    unsplit.push_back(std::move(operation));
    return unsplit;
}

}  // namespace qdrantd::cluster
