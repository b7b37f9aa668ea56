// SPDX-License-Identifier: Apache-2.0
// Update operations as clients request them. A shard's primary resolves them into mutations.
// Ownership: operations own their data. Vectors and payloads are moved rather than copied.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/point/payload.hpp>
#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/model/point/vector.hpp>

namespace qdrantd::model {

struct Point {
    PointId id;
    NamedVectors vectors;
    Payload payload;
};

enum class UpdateMode : std::uint8_t { kUpsert, kInsertOnly, kUpdateOnly };

struct UpsertPoints {
    std::vector<Point> points;
    std::optional<Filter> update_filter;
    UpdateMode mode = UpdateMode::kUpsert;
};

/// Either ids or a filter. If a request gives both, the ids win.
using PointSelector = std::variant<std::vector<PointId>, Filter>;

struct DeletePoints {
    PointSelector selector;
};
struct PointVectors {
    PointId id;
    NamedVectors vectors;
};
/// Replaces the given named vectors, and keeps the others and the payload.
struct UpdateVectors {
    std::vector<PointVectors> points;
    std::optional<Filter> update_filter;
};
/// If both `ids` and `filter` are given, both apply.
struct DeleteVectors {
    std::vector<std::string> names;
    std::optional<std::vector<PointId>> ids;
    std::optional<Filter> filter;
};
struct SetPayload {
    Payload payload;
    PointSelector selector;
    std::optional<JsonPath> key;
};
struct OverwritePayload {
    Payload payload;
    PointSelector selector;
};
struct DeletePayload {
    std::vector<JsonPath> keys;
    PointSelector selector;
};
struct ClearPayload {
    PointSelector selector;
};

using UpdateOperation = std::variant<UpsertPoints, DeletePoints, UpdateVectors, DeleteVectors,
                                     SetPayload, OverwritePayload, DeletePayload, ClearPayload>;

enum class UpdateStatus : std::uint8_t { kAcknowledged, kCompleted, kWaitTimeout };

struct UpdateResult {
    std::optional<std::uint64_t> operation_id;  // Absent if nothing was written.
    UpdateStatus status = UpdateStatus::kCompleted;
};

}  // namespace qdrantd::model
