// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/handlers/query_dispatch.hpp"

namespace qdrantd::grpc_api {

namespace {

struct PutGroupId {
    qdrant::GroupId& out;

    void operator()(const std::string& text) const { out.set_string_value(text); }
    void operator()(std::uint64_t number) const { out.set_unsigned_value(number); }
    void operator()(std::int64_t number) const {
        if (number < 0) {
            out.set_integer_value(number);
        } else {
            out.set_unsigned_value(static_cast<std::uint64_t>(number));
        }
    }
};

}  // namespace

Status encode_points(std::vector<model::ScoredPoint> points,
                     google::protobuf::RepeatedPtrField<qdrant::ScoredPoint>& out,
                     VectorFormat format) {
    out.Reserve(static_cast<int>(points.size()));
    for (auto& point : points) {
        const auto owned = std::move(point);
        QD_TRY(encode(owned, *out.Add(), format));
    }
    return {};
}

Status encode_groups(std::vector<model::PointGroup> groups, qdrant::GroupsResult& out,
                     VectorFormat format) {
    for (auto& group : groups) {
        auto& added = *out.add_groups();
        std::visit(PutGroupId{*added.mutable_id()}, group.id);
        QD_TRY(encode_points(std::move(group.hits), *added.mutable_hits(), format));
        if (group.lookup) QD_TRY(encode(*group.lookup, *added.mutable_lookup(), format));
        group.lookup.reset();
    }
    return {};
}

}  // namespace qdrantd::grpc_api
