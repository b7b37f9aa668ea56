// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/unconfigured_column.hpp"

#include <cstring>

#include "segment/write/vector_encoding.hpp"

namespace qdrantd::segment {

model::VectorValue UnconfiguredColumn::value(Slot slot) const {
    const auto bytes = record(slot);
    std::string_view in(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    auto value = take_vector(in);
    // The files were verified on opening, so decoding should not fail.
    return value.ok() ? *std::move(value) : model::VectorValue();
}

std::size_t UnconfiguredColumn::record_bytes(const model::VectorValue& value) const {
    std::string bytes;
    append_vector(value, bytes);
    return bytes.size();
}

void UnconfiguredColumn::encode(const model::VectorValue& value,
                                std::span<std::byte> record) const {
    std::string bytes;
    append_vector(value, bytes);
    std::memcpy(record.data(), bytes.data(), record.size());
}

}  // namespace qdrantd::segment
