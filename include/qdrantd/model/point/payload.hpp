// SPDX-License-Identifier: Apache-2.0
// The payload of a point: a JSON object kept as bytes, so that it can be stored and spliced into
// responses without parsing.
// Invariants: json() is a valid, minified JSON object with unique keys at every level. Its depth is
// at most kMaxDepth, plus JsonPath::kMaxSteps after a merge at a path. Equal values have equal
// bytes.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/json/json_path.hpp>

namespace qdrantd::model {

class Payload {
  public:
    static constexpr std::size_t kMaxDepth = 128;

    Payload() = default;
    /// Validates and minifies. The last value of a duplicate key wins, and integers beyond 64 bits
    /// become floats. Errors: kFormat, with the offset, if the text is not a JSON object.
    static Result<Payload> parse(std::string_view json);
    /// Wraps bytes that this class produced earlier. REQUIRES: they satisfy the invariants.
    static Payload trusted(std::string json) { return Payload(std::move(json)); }

    [[nodiscard]] const std::string& json() const { return json_; }
    [[nodiscard]] bool empty() const { return json_.size() <= 2; }
    bool operator==(const Payload&) const = default;

  private:
    explicit Payload(std::string json) : json_(std::move(json)) {}
    std::string json_ = "{}";
};

/// The next three functions return a new payload and leave the old one unchanged. This one merges
/// the top level of `patch`, in which a null value removes the key.
Payload merge_payload(const Payload& old, const Payload& patch);
/// Merges `patch` into the object at `path`, creating missing objects on the way.
Payload merge_payload_at(const Payload& old, const JsonPath& path, const Payload& patch);
/// Removes the values at the paths.
Payload remove_from_payload(const Payload& old, std::span<const JsonPath> paths);

/// Selects the parts of a payload that a response includes.
struct PayloadSelector {
    enum class Kind { kNone, kAll, kInclude, kExclude };
    Kind kind = Kind::kNone;
    std::vector<JsonPath> paths;

    static PayloadSelector none() { return {}; }
    static PayloadSelector all() { return {Kind::kAll, {}}; }
};
/// Returns the selected parts as JSON. REQUIRES: the selector's kind is not kNone.
std::string select_payload(std::string_view payload_json, const PayloadSelector& selector);

}  // namespace qdrantd::model
