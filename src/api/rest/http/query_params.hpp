// SPDX-License-Identifier: Apache-2.0
// Parses query strings and percent-encoding.
// Thread safety: QueryParams is a value type.
// Errors: kFormat as `Deserialize error in query parameters: …`; kValidation for out-of-range
// values.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/cluster/services/point_service.hpp>

namespace qdrantd::rest {

/// Decodes `%xx` escapes. Returns nullopt if one is malformed or the result is not UTF-8.
std::optional<std::string> percent_decode(std::string_view text, bool plus_is_space = false);

/// Percent-encodes `text` for use as a path segment.
std::string percent_encode(std::string_view text);

/// Parses the path parameter `shard_id`.
Result<ShardId> parse_shard_id(const std::string& text);

class QueryParams {
  public:
    /// A parameter without `=` has an empty value.
    static Result<QueryParams> parse(std::string_view query);

    [[nodiscard]] std::optional<std::string_view> find(std::string_view name) const;
    [[nodiscard]] Result<bool> flag(std::string_view name, bool fallback) const;

    /// Builds a read context from `timeout` and `consistency`. `fallback` is the default timeout.
    [[nodiscard]] Result<cluster::ReadContext> read_context(
        std::chrono::milliseconds fallback) const;
    /// Builds a write context from `wait`, `ordering` and `timeout`.
    [[nodiscard]] Result<cluster::WriteContext> write_context() const;
    /// Returns the deadline of a request that changes metadata, from its `timeout`.
    [[nodiscard]] Result<Deadline> admin_deadline() const;
    /// Returns the `details_level` of telemetry, capped at 4.
    [[nodiscard]] Result<std::uint64_t> details_level() const;
    /// Returns nullopt if the parameter is absent.
    [[nodiscard]] Result<std::optional<std::uint64_t>> number(std::string_view name) const;

  private:
    std::vector<std::pair<std::string, std::string>> values_;
};

}  // namespace qdrantd::rest
