// SPDX-License-Identifier: Apache-2.0
// Splits a JSON object into raw members, so that numbers and payloads pass through unchanged.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <simdjson.h>

namespace qdrantd::cli {

struct RawMember {
    std::string key;
    std::string_view json;  // a view into the parsed text

    [[nodiscard]] bool is_object() const { return json.starts_with('{'); }
    [[nodiscard]] bool is_null() const { return json == "null"; }
};

/// Appends the members of `object` to `members`.
simdjson::error_code read_members(simdjson::ondemand::object object,
                                  std::vector<RawMember>& members);

}  // namespace qdrantd::cli
