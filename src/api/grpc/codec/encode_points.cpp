// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/codec/codec.hpp"

namespace qdrantd::grpc_api {

namespace {

struct PutVector {
    qdrant::VectorOutput& out;
    bool include_flat;

    void operator()(const model::DenseVector& dense) const {
        out.mutable_dense()->mutable_data()->Add(dense.begin(), dense.end());
        if (include_flat) out.mutable_data()->Add(dense.begin(), dense.end());
    }
    void operator()(const model::SparseVector& sparse) const {
        auto& to = *out.mutable_sparse();
        to.mutable_indices()->Add(sparse.indices.begin(), sparse.indices.end());
        to.mutable_values()->Add(sparse.values.begin(), sparse.values.end());
        if (!include_flat) return;
        *out.mutable_data() = to.values();
        *out.mutable_indices()->mutable_data() = to.indices();
    }
    void operator()(const model::MultiVector& multi) const {
        auto& rows = *out.mutable_multi_dense()->mutable_vectors();
        const auto* const end = multi.values.data() + multi.values.size();
        for (const auto* at = multi.values.data(); multi.dimension > 0 && at < end;
             at += multi.dimension) {
            rows.Add()->mutable_data()->Add(at, at + multi.dimension);
        }
        if (!include_flat) return;
        out.mutable_data()->Add(multi.values.begin(), multi.values.end());
        out.set_vectors_count(static_cast<std::uint32_t>(rows.size()));
    }
    /// Stored points never contain a pending vector.
    void operator()(const model::PendingVector& /*pending*/) const {}
};

/// Encodes the fields that records and scored points share.
template <typename Point, typename Message>
Status put_point(const Point& point, Message& out, VectorFormat format) {
    encode(point.id, *out.mutable_id());
    if (point.payload_json) QD_TRY(encode_payload(*point.payload_json, *out.mutable_payload()));
    if (point.vectors) encode(*point.vectors, *out.mutable_vectors(), format);
    if (point.shard_key) encode(*point.shard_key, *out.mutable_shard_key());
    if (!point.order_value) return {};
    if (const auto* integer = std::get_if<std::int64_t>(&*point.order_value)) {
        out.mutable_order_value()->set_int_(*integer);
    } else {
        out.mutable_order_value()->set_float_(std::get<double>(*point.order_value));
    }
    return {};
}

}  // namespace

void encode(const model::PointId& id, qdrant::PointId& out) {
    if (id.is_uuid()) {
        out.set_uuid(id.to_string());
    } else {
        out.set_num(id.number());
    }
}

void encode(const model::NamedVectors& vectors, qdrant::VectorsOutput& out, VectorFormat format) {
    const bool include_flat = format == VectorFormat::kCurrentAndFlat;
    if (vectors.size() == 1 && vectors.front().name.empty()) {
        std::visit(PutVector{*out.mutable_vector(), include_flat}, vectors.front().value);
        return;
    }
    auto& named = *out.mutable_vectors()->mutable_vectors();
    for (const auto& vector : vectors)
        std::visit(PutVector{named[vector.name], include_flat}, vector.value);
}

void encode(const model::ShardKey& key, qdrant::ShardKey& out) {
    if (const auto* number = std::get_if<std::uint64_t>(&key)) {
        out.set_number(*number);
    } else {
        out.set_keyword(std::get<std::string>(key));
    }
}

void encode(const model::UpdateResult& result, qdrant::UpdateResult& out) {
    using enum model::UpdateStatus;
    if (result.operation_id) out.set_operation_id(*result.operation_id);
    switch (result.status) {
        case kAcknowledged:
            return out.set_status(qdrant::Acknowledged);
        case kCompleted:
            return out.set_status(qdrant::Completed);
        case kWaitTimeout:
            return out.set_status(qdrant::WaitTimeout);
    }
}

Status encode(const model::Record& record, qdrant::RetrievedPoint& out, VectorFormat format) {
    return put_point(record, out, format);
}

Status encode(const model::ScoredPoint& point, qdrant::ScoredPoint& out, VectorFormat format) {
    out.set_version(point.version);
    out.set_score(point.score);
    return put_point(point, out, format);
}

}  // namespace qdrantd::grpc_api
