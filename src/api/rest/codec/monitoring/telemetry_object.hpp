// SPDX-License-Identifier: Apache-2.0
// An object of GET /telemetry that is written field by field. How to use: append the value behind
// field(), or give it at once; end() at last. Thread safety: none. Ownership: borrows the text.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

/// Puts commas between the fields of one object.
class TelemetryObject {
  public:
    explicit TelemetryObject(std::string& out) : out_(out) { out_.push_back('{'); }
    TelemetryObject(const TelemetryObject&) = delete;
    TelemetryObject& operator=(const TelemetryObject&) = delete;

    /// The value is to be appended next.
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
