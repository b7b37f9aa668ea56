// SPDX-License-Identifier: Apache-2.0
// Enumerators of messages and those of ours that mean the same, as one table for both ways. Thread
// safety: values.
#pragma once

#include <array>
#include <optional>
#include <utility>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::grpc_api {

template <typename ModelEnum, typename ProtoEnum, std::size_t N>
using EnumMapping = std::array<std::pair<ModelEnum, ProtoEnum>, N>;

/// Nothing for what has no meaning; clients may send any number.
template <typename ModelEnum, typename ProtoEnum, std::size_t N>
std::optional<ModelEnum> from_proto(const EnumMapping<ModelEnum, ProtoEnum, N>& pairs, ProtoEnum sent) {
    for (const auto& pair : pairs) {
        if (pair.second == sent) return pair.first;
    }
    return std::nullopt;
}

/// REQUIRES: the table is complete.
template <typename ModelEnum, typename ProtoEnum, std::size_t N>
ProtoEnum to_proto(const EnumMapping<ModelEnum, ProtoEnum, N>& pairs, ModelEnum own) {
    for (const auto& pair : pairs) {
        if (pair.first == own) return pair.second;
    }
    QD_ASSERT(false);
    return {};
}

}  // namespace qdrantd::rpc
