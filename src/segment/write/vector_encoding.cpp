// SPDX-License-Identifier: Apache-2.0
#include "segment/write/vector_encoding.hpp"

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::segment {
namespace {

// These values are on disk and on the wire: do not renumber.
enum class VectorKind : std::uint8_t { kDense = 0, kSparse = 1, kMulti = 2 };

}  // namespace

void append_vector(const model::VectorValue& value, std::string& out) {
    ByteWriter w(out);
    w.u8(static_cast<std::uint8_t>(value.index()));
    if (const auto* dense = std::get_if<model::DenseVector>(&value)) {
        w.varint(dense->size());
        w.floats(*dense);
    } else if (const auto* sparse = std::get_if<model::SparseVector>(&value)) {
        w.varint(sparse->indices.size());
        w.raw(sparse->indices.data(), sparse->indices.size() * sizeof(std::uint32_t));
        w.floats(sparse->values);
    } else {
        const auto& multi = std::get<model::MultiVector>(value);
        w.u32(multi.dimension);
        w.varint(multi.values.size());
        w.floats(multi.values);
    }
}

Result<model::VectorValue> take_vector(std::string_view& in) {
    model::VectorValue out;
    QD_TRY(take_vector(in, out));
    return out;
}

Status take_vector(std::string_view& in, model::VectorValue& out) {
    ByteReader r(in);
    const auto kind = static_cast<VectorKind>(r.u8());
    std::uint32_t dimension = 0;
    if (kind == VectorKind::kMulti) dimension = r.u32();
    const auto count = r.varint();
    const std::uint64_t bytes_per_component = kind == VectorKind::kSparse ? 8 : 4;
    if (!r.ok() || count > r.left() / bytes_per_component)
        return Error{ErrorCode::kFormat, "cannot decode mutation: truncated vector"};
    const auto n = static_cast<std::size_t>(count);
    if (kind == VectorKind::kDense) {
        auto* dense = std::get_if<model::DenseVector>(&out);
        r.floats(dense != nullptr && dense->size() == n ? *dense
                                                        : out.emplace<model::DenseVector>(n));
    } else if (kind == VectorKind::kSparse) {
        auto& sparse = out.emplace<model::SparseVector>();
        sparse.indices.resize(n);
        for (auto& index : sparse.indices)
            index = r.u32();
        sparse.values.resize(n);
        r.floats(sparse.values);
    } else if (kind == VectorKind::kMulti) {
        auto& multi = out.emplace<model::MultiVector>();
        multi.dimension = dimension;
        multi.values.resize(n);
        r.floats(multi.values);
    } else {
        return Error{ErrorCode::kFormat, "cannot decode mutation: unknown kind of vector"};
    }
    in = in.substr(in.size() - r.left());
    return {};
}

}  // namespace qdrantd::segment
