// SPDX-License-Identifier: Apache-2.0
// Holds the vectors of a name that is not in this peer's configuration yet, which happens because
// the configuration does not travel through the shard's log. The values are stored as received, are
// invisible to readers, and move to a regular column once the configuration arrives.
#pragma once

#include "segment/columns/variable_length_column.hpp"

namespace qdrantd::segment {

class UnconfiguredColumn final : public VariableLengthColumn {
  public:
    explicit UnconfiguredColumn(const ColumnOptions& options)
        : VariableLengthColumn(options, Kind::kUnconfigured, nullptr, 4, false) {}

    [[nodiscard]] bool fits(const model::VectorValue& /*value*/) const override { return true; }
    [[nodiscard]] model::VectorValue value(Slot slot) const override;

  protected:
    [[nodiscard]] std::size_t record_bytes(const model::VectorValue& value) const override;
    void encode(const model::VectorValue& value, std::span<std::byte> record) const override;
};

}  // namespace qdrantd::segment
