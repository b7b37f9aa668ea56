// SPDX-License-Identifier: Apache-2.0
// A lenient view of the responses of a server, which may be of any version.
// How to use: `response["result"]["count"].integer()`. A value that is absent or has another type
// reads as the given default.
// Thread safety: value types; a parsed document is immutable.
// Errors: parse() returns kFormat.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <simdjson.h>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/json/json_writer.hpp>

namespace qdrantd::cli {

class Json {
  public:
    Json() = default;
    static Result<Json> parse(std::string_view text);

    [[nodiscard]] Json operator[](std::string_view key) const;
    /// Returns the elements of an array, or an empty list for any other value.
    [[nodiscard]] std::vector<Json> items() const;
    /// Returns the members of an object, or an empty list for any other value.
    [[nodiscard]] std::vector<std::pair<std::string, Json>> members() const;

    /// Whether the value is present and not null.
    [[nodiscard]] bool given() const;
    [[nodiscard]] bool is_object() const;
    [[nodiscard]] bool is_array() const;
    [[nodiscard]] bool is_string() const;
    [[nodiscard]] std::string text(std::string_view fallback = {}) const;
    [[nodiscard]] std::int64_t integer(std::int64_t fallback = 0) const;
    [[nodiscard]] std::uint64_t count() const { return static_cast<std::uint64_t>(integer()); }
    [[nodiscard]] double number(double fallback = 0) const;
    [[nodiscard]] bool boolean(bool fallback = false) const;
    /// Returns minified JSON, or `null` if the value is absent.
    [[nodiscard]] std::string dump() const;

  private:
    using Element = simdjson::dom::element;
    Json(std::shared_ptr<const simdjson::dom::parser> owner, Element element)
        : owner_(std::move(owner)), element_(element) {}

    std::shared_ptr<const simdjson::dom::parser> owner_;  // null if the value is absent
    Element element_;
};

using model::json_text;
using model::JsonWriter;
using model::only_if;
using model::RawJson;
using model::unless_empty;

/// Returns JSON text to copy verbatim, or an absent value if the text is empty.
inline model::JsonLiteral raw_unless_empty(std::string_view json) {
    return only_if(!json.empty(), RawJson{json});
}

/// Returns a value as one line of output.
inline std::string json_line(const model::JsonLiteral& value) { return json_text(value) + "\n"; }

/// Joins serialized JSON values into an array.
std::string json_array(const std::vector<std::string>& values);

}  // namespace qdrantd::cli
