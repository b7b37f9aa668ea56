// SPDX-License-Identifier: Apache-2.0
// JSON reading and writing for the commands.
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

/// Writes one object, member by member: `JsonObjectBuilder().add("a", 1).done()`.
class JsonObjectBuilder {
  public:
    JsonObjectBuilder() { out_.character('{'); }
    JsonObjectBuilder& add(std::string_view key, std::string_view value);
    JsonObjectBuilder& add(std::string_view key, const char* value) {
        return add(key, std::string_view(value));
    }
    JsonObjectBuilder& add(std::string_view key, std::uint64_t value);
    JsonObjectBuilder& add(std::string_view key, std::int64_t value);
    JsonObjectBuilder& add(std::string_view key, int value) {
        return add(key, std::int64_t{value});
    }
    JsonObjectBuilder& add(std::string_view key, double value);
    JsonObjectBuilder& add(std::string_view key, bool value) {
        return add_json(key, value ? "true" : "false");
    }
    /// Adds `json` verbatim.
    JsonObjectBuilder& add_json(std::string_view key, std::string_view json);
    std::string done();

  private:
    void name(std::string_view key);

    model::JsonWriter out_;
    bool first_ = true;
};

/// Returns `text` as a quoted and escaped JSON string.
std::string json_string(std::string_view text);
/// Joins serialized JSON values into an array.
std::string json_array(const std::vector<std::string>& values);

}  // namespace qdrantd::cli
