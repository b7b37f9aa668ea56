// SPDX-License-Identifier: Apache-2.0
// JSON as commands read and write it. How to use: `answer["result"]["count"].integer()`; what is
// absent, or of another type, reads as the given default. Thread safety: values; a document is only
// read once parsed. Errors: parse() gives kFormat.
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
    /// Of an array; of anything else none.
    [[nodiscard]] std::vector<Json> items() const;
    /// Of an object; of anything else none.
    [[nodiscard]] std::vector<std::pair<std::string, Json>> members() const;

    /// Neither absent nor null.
    [[nodiscard]] bool given() const;
    [[nodiscard]] bool is_object() const;
    [[nodiscard]] bool is_array() const;
    [[nodiscard]] bool is_string() const;
    [[nodiscard]] std::string text(std::string_view otherwise = {}) const;
    [[nodiscard]] std::int64_t integer(std::int64_t otherwise = 0) const;
    [[nodiscard]] double number(double otherwise = 0) const;
    [[nodiscard]] bool boolean(bool otherwise = false) const;
    /// Minified; `null` for what is absent.
    [[nodiscard]] std::string dump() const;

  private:
    using Element = simdjson::dom::element;
    Json(std::shared_ptr<const simdjson::dom::parser> owner, Element element)
        : owner_(std::move(owner)), element_(element) {}

    std::shared_ptr<const simdjson::dom::parser> owner_;  // null: absent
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
    JsonObjectBuilder& add(std::string_view key, int value) { return add(key, std::int64_t{value}); }
    JsonObjectBuilder& add(std::string_view key, double value);
    JsonObjectBuilder& add(std::string_view key, bool value) {
        return add_json(key, value ? "true" : "false");
    }
    /// `json` as it is.
    JsonObjectBuilder& add_json(std::string_view key, std::string_view json);
    std::string done();

  private:
    void name(std::string_view key);

    model::JsonWriter out_;
    bool first_ = true;
};

/// A JSON string, with its quotes.
std::string json_string(std::string_view text);
/// `[a,b]` of JSON texts.
std::string json_array(const std::vector<std::string>& values);

}  // namespace qdrantd::cli
