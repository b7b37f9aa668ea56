// SPDX-License-Identifier: Apache-2.0
// Decodes ids, paths, timestamps, payload and vector selectors, and `order_by`.
#include <cmath>

#include <fmt/core.h>

#include <qdrantd/model/filter/datetime.hpp>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

Result<model::PointId> decode_id(const qdrant::PointId& id) {
    switch (id.point_id_options_case()) {
        case qdrant::PointId::kNum:
            return model::PointId(id.num());
        case qdrant::PointId::kUuid: {
            const auto uuid = model::PointId::parse_uuid(id.uuid());
            if (uuid.ok()) return *uuid;
            return malformed(fmt::format("Unable to parse UUID: {}", id.uuid()));
        }
        case qdrant::PointId::POINT_ID_OPTIONS_NOT_SET:
            break;
    }
    return malformed("No ID options provided");
}

Result<std::vector<model::PointId>> decode_ids(
    const google::protobuf::RepeatedPtrField<qdrant::PointId>& ids) {
    std::vector<model::PointId> decoded;
    decoded.reserve(static_cast<std::size_t>(ids.size()));
    for (const auto& id : ids) {
        QD_ASSIGN(const auto point_id, decode_id(id));
        decoded.push_back(point_id);
    }
    return decoded;
}

Result<model::JsonPath> decode_path(const std::string& path) {
    auto decoded = model::JsonPath::parse(path);
    if (!decoded.ok()) return malformed(std::move(decoded).error().message);
    return decoded;
}

Result<std::vector<model::JsonPath>> decode_paths(
    const google::protobuf::RepeatedPtrField<std::string>& paths) {
    std::vector<model::JsonPath> decoded;
    decoded.reserve(static_cast<std::size_t>(paths.size()));
    for (const auto& path : paths) {
        QD_ASSIGN(auto json_path, decode_path(path));
        decoded.push_back(std::move(json_path));
    }
    return decoded;
}

Result<std::int64_t> decode_timestamp(const google::protobuf::Timestamp& time) {
    // google.protobuf.Timestamp covers the years 1 to 9999.
    constexpr std::int64_t kFirst = -62'135'596'800;
    constexpr std::int64_t kLast = 253'402'300'799;
    constexpr std::int32_t kNanosMax = 999'999'999;
    const bool valid = time.seconds() >= kFirst && time.seconds() <= kLast && time.nanos() >= 0 &&
                       time.nanos() <= kNanosMax;
    if (valid) return std::int64_t{time.seconds() * 1'000'000 + time.nanos() / 1'000};
    return malformed(fmt::format("Unable to parse timestamp: {} seconds and {} nanoseconds",
                                 time.seconds(), time.nanos()));
}

Result<model::PayloadSelector> decode_payload_selector(
    const qdrant::WithPayloadSelector& selector) {
    using model::PayloadSelector;
    switch (selector.selector_options_case()) {
        case qdrant::WithPayloadSelector::kEnable:
            return selector.enable() ? PayloadSelector::all() : PayloadSelector::none();
        case qdrant::WithPayloadSelector::kInclude: {
            QD_ASSIGN(auto paths, decode_paths(selector.include().fields()));
            return PayloadSelector{PayloadSelector::Kind::kInclude, std::move(paths)};
        }
        case qdrant::WithPayloadSelector::kExclude: {
            QD_ASSIGN(auto paths, decode_paths(selector.exclude().fields()));
            return PayloadSelector{PayloadSelector::Kind::kExclude, std::move(paths)};
        }
        case qdrant::WithPayloadSelector::SELECTOR_OPTIONS_NOT_SET:
            break;
    }
    return malformed("No PayloadSelector");
}

Result<model::VectorSelector> decode_vector_selector(const qdrant::WithVectorsSelector& selector) {
    using model::VectorSelector;
    switch (selector.selector_options_case()) {
        case qdrant::WithVectorsSelector::kEnable:
            return selector.enable() ? VectorSelector::all() : VectorSelector{};
        case qdrant::WithVectorsSelector::kInclude: {
            const auto& names = selector.include().names();
            return VectorSelector{VectorSelector::Kind::kNames, {names.begin(), names.end()}};
        }
        case qdrant::WithVectorsSelector::SELECTOR_OPTIONS_NOT_SET:
            break;
    }
    return VectorSelector{};
}

namespace {

Result<std::variant<std::int64_t, double>> decode_start_from(const qdrant::StartFrom& start) {
    using Start = std::variant<std::int64_t, double>;
    switch (start.value_case()) {
        case qdrant::StartFrom::kFloat:
            if (std::isnan(start.float_())) return malformed("start_from must be a number");
            return Start(start.float_());
        case qdrant::StartFrom::kInteger:
            return Start(std::int64_t{start.integer()});
        case qdrant::StartFrom::kTimestamp: {
            QD_ASSIGN(const auto micros, decode_timestamp(start.timestamp()));
            return Start(micros);
        }
        case qdrant::StartFrom::kDatetime: {
            QD_ASSIGN(const auto micros, model::parse_filter_datetime(start.datetime()));
            return Start(micros);
        }
        case qdrant::StartFrom::VALUE_NOT_SET:
            break;
    }
    return malformed("start_from has no value");
}

}  // namespace

Result<model::OrderBy> decode_order_by(const qdrant::OrderBy& order) {
    model::OrderBy decoded;
    QD_ASSIGN(decoded.key, decode_path(order.key()));
    if (!qdrant::Direction_IsValid(order.direction())) {
        return malformed(fmt::format("Malformed direction parameter, unexpected value: {}",
                                     static_cast<int>(order.direction())));
    }
    decoded.descending = order.direction() == qdrant::Desc;
    if (order.has_start_from()) {
        QD_ASSIGN(decoded.start_from, decode_start_from(order.start_from()));
    }
    return decoded;
}

}  // namespace qdrantd::grpc_api
