// SPDX-License-Identifier: Apache-2.0
// A field condition that is compiled once and then evaluated on many payloads.
// How to use: construct it, then call holds() for each object.
// Thread safety: none. Ownership: borrows the condition, which must outlive it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/filter/indexed_fields.hpp>
#include <qdrantd/model/filter/match.hpp>

#include "model/json/json_document.hpp"
#include "model/json/path_values.hpp"

namespace qdrantd::model {

/// A sorted list of strings or integers for fast membership tests.
class ValueList {
  public:
    using Values = std::variant<std::vector<std::string>, std::vector<std::int64_t>>;
    ValueList() = default;
    /// If `uuids` is set, UUIDs are equal regardless of how they are written.
    ValueList(const Values& values, bool uuids);
    [[nodiscard]] bool contains(const simdjson::dom::element& value) const;

  private:
    std::vector<std::string> strings_;
    std::vector<std::int64_t> integers_;
    bool uuids_ = false;
};

/// Tests whether a field is empty or null.
class PresenceClause {
  public:
    enum class Predicate : std::uint8_t { kEmpty, kNull };
    /// For `indexed` and `outer`, see FieldClause.
    PresenceClause(const JsonPath& key, Predicate predicate, bool expected,
                   const IndexedFields* indexed, const JsonPath* outer);
    [[nodiscard]] bool holds(const simdjson::dom::element& root) const;

  private:
    [[nodiscard]] bool holds_for(const simdjson::dom::element& object, PathSteps steps) const;

    PathSteps steps_;
    /// If non-zero, this many steps lead to an array, one element of which must satisfy the clause.
    std::size_t array_steps_ = 0;
    Predicate predicate_;
    bool expected_;
};

/// A text clause on one field, which follows the rules of the field's text index if it has one.
class TextClause {
  public:
    TextClause(const JsonPath& key, const MatchText& match, const IndexedFields* indexed,
               const JsonPath* outer);
    [[nodiscard]] bool holds(const simdjson::dom::element& root);

  private:
    [[nodiscard]] bool matches_combined(const simdjson::dom::element& root, PathSteps steps);

    PathSteps steps_;
    /// What must satisfy the clause: one string, all strings of the evaluated object together, or
    /// all strings of one element of the array that the first `array_steps_` steps lead to.
    enum class Unit { kString, kObject, kElement };
    Unit unit_ = Unit::kString;
    std::size_t array_steps_ = 0;
    std::optional<TextMatcher> matcher_;  // If empty, the clause never holds.
};

class FieldClause {
  public:
    /// `indexed` may be null. `outer` is the full path of the enclosing nested array, or null if
    /// the condition applies to points.
    FieldClause(const FieldCondition& field, const IndexedFields* indexed, const JsonPath* outer);

    /// `root` is the object to which the condition's key is relative.
    [[nodiscard]] bool holds(const simdjson::dom::element& root);

  private:
    const FieldCondition* field_;
    std::optional<ValueList> list_;   // For `any` and `except`, and for matches on a UUID field.
    std::optional<TextClause> text_;  // For text, prefix and substring matches.
    std::optional<PresenceClause> presence_;
};

}  // namespace qdrantd::model
