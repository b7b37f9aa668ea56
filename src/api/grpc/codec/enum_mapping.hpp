// SPDX-License-Identifier: Apache-2.0
// Maps between Protobuf enumerators and model enumerators, with one table for both directions.
#pragma once

#include <array>
#include <optional>
#include <utility>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::grpc_api {

template <typename ModelEnum, typename ProtoEnum, std::size_t N>
using EnumMapping = std::array<std::pair<ModelEnum, ProtoEnum>, N>;

/// Returns nullopt for an unknown enumerator, since clients may send any number.
template <typename ModelEnum, typename ProtoEnum, std::size_t N>
std::optional<ModelEnum> from_proto(const EnumMapping<ModelEnum, ProtoEnum, N>& pairs,
                                    ProtoEnum value) {
    for (const auto& pair : pairs) {
        if (pair.second == value) return pair.first;
    }
    return std::nullopt;
}

/// REQUIRES: the table contains `value`.
template <typename ModelEnum, typename ProtoEnum, std::size_t N>
ProtoEnum to_proto(const EnumMapping<ModelEnum, ProtoEnum, N>& pairs, ModelEnum value) {
    for (const auto& pair : pairs) {
        if (pair.first == value) return pair.second;
    }
    QD_ASSERT(false);
    return {};
}

}  // namespace qdrantd::grpc_api
