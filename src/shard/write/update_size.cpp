// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/shard/update_size.hpp>

namespace qdrantd::shard {

namespace {

constexpr std::size_t kOverhead = 128;  // container overhead per operation, filter or key

struct Bytes {
    std::size_t operator()(const model::NamedVectors& vectors) const {
        std::size_t total = 0;
        for (const auto& vector : vectors) {
            total += sizeof(vector) + vector.name.size() + std::visit(*this, vector.value);
        }
        return total;
    }
    std::size_t operator()(const model::DenseVector& v) const { return v.size() * sizeof(float); }
    std::size_t operator()(const model::SparseVector& v) const {
        return v.indices.size() * (sizeof(float) + sizeof(std::uint32_t));
    }
    std::size_t operator()(const model::MultiVector& v) const {
        return v.values.size() * sizeof(float);
    }
    std::size_t operator()(const model::PendingVector& v) const {
        return v->text.size() + v->input_json.size();
    }
    std::size_t operator()(const std::vector<model::PointId>& ids) const {
        return ids.size() * sizeof(model::PointId);
    }
    std::size_t operator()(const model::Filter&) const { return kOverhead; }

    std::size_t operator()(const model::UpsertPoints& op) const {
        std::size_t total = 0;
        for (const auto& point : op.points) {
            total += sizeof(point) + (*this)(point.vectors) + point.payload.json().size();
        }
        return total;
    }
    std::size_t operator()(const model::UpdateVectors& op) const {
        std::size_t total = 0;
        for (const auto& point : op.points)
            total += sizeof(point) + (*this)(point.vectors);
        return total;
    }
    std::size_t operator()(const model::DeleteVectors& op) const {
        return op.ids ? (*this)(*op.ids) : 0;
    }
    std::size_t operator()(const model::DeletePoints& op) const {
        return std::visit(*this, op.selector);
    }
    std::size_t operator()(const model::SetPayload& op) const {
        return op.payload.json().size() + std::visit(*this, op.selector);
    }
    std::size_t operator()(const model::OverwritePayload& op) const {
        return op.payload.json().size() + std::visit(*this, op.selector);
    }
    std::size_t operator()(const model::DeletePayload& op) const {
        return op.keys.size() * kOverhead + std::visit(*this, op.selector);
    }
    std::size_t operator()(const model::ClearPayload& op) const {
        return std::visit(*this, op.selector);
    }
};

/// Counts the bytes of vector values and payloads, without overhead.
struct Written {
    std::uint64_t vectors = 0;
    std::uint64_t payloads = 0;

    void add(const model::NamedVectors& list) {
        for (const auto& vector : list)
            vectors += std::visit(Bytes{}, vector.value);
    }
    void operator()(const model::UpsertPoints& op) {
        for (const auto& point : op.points) {
            add(point.vectors);
            payloads += point.payload.json().size();
        }
    }
    void operator()(const model::UpdateVectors& op) {
        for (const auto& point : op.points)
            add(point.vectors);
    }
    void operator()(const model::SetPayload& op) { payloads += op.payload.json().size(); }
    void operator()(const model::OverwritePayload& op) { payloads += op.payload.json().size(); }
    void operator()(const auto& /*removal*/) {}
};

}  // namespace

model::HardwareUsage write_usage(const model::UpdateOperation& operation, bool indexed) {
    Written written;
    std::visit(written, operation);
    model::HardwareUsage usage;
    usage.cpu = written.vectors + written.payloads;
    usage.vector_io_write = written.vectors;
    usage.payload_io_write = written.payloads;
    usage.payload_index_io_write = indexed ? written.payloads : 0;
    return usage;
}

std::size_t vectors_bytes(const model::NamedVectors& vectors) { return Bytes{}(vectors); }

std::size_t vector_bytes(const model::VectorValue& vector) { return std::visit(Bytes{}, vector); }

bool adds_data(const model::UpdateOperation& operation) {
    return std::holds_alternative<model::UpsertPoints>(operation) ||
           std::holds_alternative<model::UpdateVectors>(operation) ||
           std::holds_alternative<model::SetPayload>(operation) ||
           std::holds_alternative<model::OverwritePayload>(operation);
}

std::size_t update_bytes(const model::UpdateOperation& operation) {
    return kOverhead + std::visit(Bytes{}, operation);
}

}  // namespace qdrantd::shard
