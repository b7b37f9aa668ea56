// SPDX-License-Identifier: Apache-2.0
// Members of a JSON object as they stand in its text, so that numbers and payloads pass unchanged.
// Thread safety: pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <simdjson.h>

namespace qdrantd::cli {

struct RawMember {
    std::string key;
    std::string_view json;  // in the text that was parsed

    [[nodiscard]] bool is_object() const { return json.starts_with('{'); }
    [[nodiscard]] bool is_null() const { return json == "null"; }
};

/// Appends them to `members`.
simdjson::error_code read_members(simdjson::ondemand::object object,
                                  std::vector<RawMember>& members);

}  // namespace qdrantd::cli
