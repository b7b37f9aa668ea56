// SPDX-License-Identifier: Apache-2.0
// Writes a JSON object field by field. Append a value after field(), or use text(), number() or
// flag(), and finish with end().
// Thread safety: none.
// Ownership: borrows the output string.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

class TelemetryObject {
  public:
    explicit TelemetryObject(std::string& out) : out_(out) { out_.push_back('{'); }
    TelemetryObject(const TelemetryObject&) = delete;
    TelemetryObject& operator=(const TelemetryObject&) = delete;

    /// Writes the key and returns the output string, to which the caller must append the value.
    std::string& field(std::string_view name) {
        if (!std::exchange(first_, false)) out_.push_back(',');
        append_json_string(out_, name);
        out_.push_back(':');
        return out_;
    }
    void text(std::string_view name, std::string_view value) {
        append_json_string(field(name), value);
    }
    void number(std::string_view name, std::uint64_t value) { append_int(field(name), value); }
    void flag(std::string_view name, bool value) { field(name) += value ? "true" : "false"; }
    void end() { out_.push_back('}'); }

  private:
    std::string& out_;
    bool first_ = true;
};

}  // namespace qdrantd::rest
