// SPDX-License-Identifier: Apache-2.0
// One field condition made ready to be asked of many payloads (spec data.md §5.2-5.6). How to use:
// make it once, then holds() for each object. Thread safety: none (it has scratch memory).
// Ownership: borrows the condition, which must outlive it.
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

/// A list of strings or integers that can be asked quickly.
class ValueList {
  public:
    using Values = std::variant<std::vector<std::string>, std::vector<std::int64_t>>;
    ValueList() = default;
    /// `uuids`: strings that are UUIDs are equal however they are written.
    ValueList(const Values& values, bool uuids);
    [[nodiscard]] bool contains(const simdjson::dom::element& value) const;

  private:
    std::vector<std::string> strings_;
    std::vector<std::int64_t> integers_;
    bool uuids_ = false;
};

/// Whether values are missing, or null.
class PresenceClause {
  public:
    enum class Predicate : std::uint8_t { kEmpty, kNull };
    /// As FieldClause.
    PresenceClause(const JsonPath& key, Predicate asks, bool wanted, const IndexedFields* indexed,
                   const JsonPath* outer);
    [[nodiscard]] bool holds(const simdjson::dom::element& root) const;

  private:
    [[nodiscard]] bool holds_for(const simdjson::dom::element& object, PathSteps steps) const;

    PathSteps steps_;
    /// Where more than 0: an element of the array that they lead to has to satisfy it.
    std::size_t array_steps_ = 0;
    Predicate predicate_;
    bool wanted_;
};

/// A text clause on one field, by its text index where it has one.
class TextClause {
  public:
    TextClause(const JsonPath& key, const MatchText& match, const IndexedFields* indexed,
               const JsonPath* outer);
    [[nodiscard]] bool holds(const simdjson::dom::element& root);

  private:
    [[nodiscard]] bool matches_combined(const simdjson::dom::element& root, PathSteps steps);

    PathSteps steps_;
    /// What has to satisfy the clause: a string, or all strings of the object that is asked, or
    /// those of an element of the array that the first `array_steps_` steps lead to.
    enum class Unit { kString, kObject, kElement };
    Unit unit_ = Unit::kString;
    std::size_t array_steps_ = 0;
    std::optional<TextMatcher> matcher_;  // nothing: the clause never holds
};

class FieldClause {
  public:
    /// `indexed` may be null. `outer`: whole path of the array whose elements are asked, null where
    /// points are.
    FieldClause(const FieldCondition& field, const IndexedFields* indexed, const JsonPath* outer);

    /// `root`: an object that the condition's key begins in.
    [[nodiscard]] bool holds(const simdjson::dom::element& root);

  private:
    const FieldCondition* field_;
    std::optional<ValueList> list_;   // of match any and except, and of values that are UUIDs
    std::optional<TextClause> text_;  // of text, prefixes and substrings
    std::optional<PresenceClause> presence_;
};

}  // namespace qdrantd::model
