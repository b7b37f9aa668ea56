// SPDX-License-Identifier: Apache-2.0
// Vectors of a name that the configuration here does not have yet, for it comes another way than
// the log. They are kept as they came, nobody sees them, and they move on once the name is known.
// Thread safety, ownership, errors: as vector_column.hpp.
#pragma once

#include <string>

#include "segment/columns/variable_length_column.hpp"

namespace qdrantd::segment {

class UnconfiguredColumn final : public VariableLengthColumn {
  public:
    UnconfiguredColumn(const std::string& name, std::uint32_t number, const std::string& directory);

    [[nodiscard]] bool fits(const model::VectorValue& /*value*/) const override { return true; }
    [[nodiscard]] model::VectorValue value(Slot slot) const override;
    void configure(const model::CollectionConfig& /*config*/) override {}
    [[nodiscard]] std::uint64_t indexed() const override { return 0; }

  protected:
    [[nodiscard]] std::size_t record_bytes(const model::VectorValue& value) const override;
    void encode(const model::VectorValue& value, std::span<std::byte> record) const override;
};

}  // namespace qdrantd::segment
