// SPDX-License-Identifier: Apache-2.0
// A path into a payload, such as `a.b[0].c[]."x.y"`.
// Errors: parse() returns kBadInput with `Invalid json path: 'x'`, also for a path of more than
// kMaxSteps steps.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <qdrantd/base/result.hpp>

namespace qdrantd::model {

class JsonPath {
  public:
    struct Key {
        std::string name;
        auto operator<=>(const Key&) const = default;
    };
    struct Index {
        std::uint64_t at = 0;
        auto operator<=>(const Index&) const = default;
    };
    struct AllElements {
        auto operator<=>(const AllElements&) const = default;
    };
    using Step = std::variant<Key, Index, AllElements>;

    static constexpr std::size_t kMaxSteps = 128;

    /// Returns the path of one top-level key.
    static JsonPath key(std::string name);
    static Result<JsonPath> parse(std::string_view text);

    /// Never empty. The first step is a Key.
    [[nodiscard]] const std::vector<Step>& steps() const { return steps_; }
    /// Returns this path followed by `tail`.
    [[nodiscard]] JsonPath join(const JsonPath& tail) const;
    /// Returns the rest of the path after `array`, which ends with []. Returns nullopt unless the
    /// path continues from the array's elements with a key.
    [[nodiscard]] std::optional<JsonPath> inside(const JsonPath& array) const;
    /// Appends `[]` unless the path already ends with it.
    [[nodiscard]] JsonPath with_all_elements() const;
    /// Returns the canonical text, which quotes keys only if necessary and identifies a payload
    /// index.
    [[nodiscard]] std::string to_string() const;

    auto operator<=>(const JsonPath&) const = default;

  private:
    std::vector<Step> steps_;
};

}  // namespace qdrantd::model
