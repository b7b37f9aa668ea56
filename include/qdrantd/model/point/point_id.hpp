// SPDX-License-Identifier: Apache-2.0
// The id of a point: an unsigned 64-bit integer or a UUID. Integers sort before UUIDs.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::model {

class PointId {
  public:
    constexpr PointId() = default;
    constexpr explicit PointId(std::uint64_t number) : low_(number) {}
    /// The 16 bytes are in the order of the text form.
    static PointId uuid(const std::array<std::uint8_t, 16>& bytes);
    /// Accepts the hyphenated form, 32 hex digits, braces or `urn:uuid:`, in any letter case.
    static Result<PointId> parse_uuid(std::string_view text);
    /// Parses an id in a URL path: first as an integer, then as a UUID.
    static Result<PointId> parse(std::string_view text);

    [[nodiscard]] constexpr bool is_uuid() const { return is_uuid_; }
    /// REQUIRES: !is_uuid().
    [[nodiscard]] constexpr std::uint64_t number() const { return low_; }
    [[nodiscard]] std::array<std::uint8_t, 16> uuid_bytes() const;

    /// Returns the decimal integer or the lowercase, hyphenated UUID.
    [[nodiscard]] std::string to_string() const;
    /// Appends the id as a JSON number or string.
    void append_json(std::string& out) const;
    /// Appends key bytes that sort like ids: 0x00 and 8 big-endian bytes, or 0x01 and 16 bytes.
    void append_key(std::string& out) const;
    /// The inverse of append_key(). Removes the id from the front of `key`.
    static Result<PointId> take_key(std::string_view& key);
    /// A hash for tables and the hash ring that is the same on every machine and in every version.
    [[nodiscard]] std::uint64_t stable_hash() const;

    constexpr auto operator<=>(const PointId&) const = default;

  private:
    // The order of the members defines the order of ids.
    bool is_uuid_ = false;
    std::uint64_t high_ = 0;
    std::uint64_t low_ = 0;
};

}  // namespace qdrantd::model

template <>
struct std::hash<qdrantd::model::PointId> {
    std::size_t operator()(const qdrantd::model::PointId& id) const noexcept {
        return id.stable_hash();
    }
};
