// SPDX-License-Identifier: Apache-2.0
// Reads the values at a path of a payload, for indexes and orderings that need them as C++ values.
// How to use: one reader per thread; read() a payload, then values_at() for each path. Thread
// safety: none. Ownership: what values_at() gives lives until the next read(). Errors: read() is
// false for bytes that are no JSON; values_at() then finds nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/json/json_path.hpp>

namespace qdrantd::model {

/// One JSON value. Arrays and objects are only named.
struct ValueView {
    enum class Kind : std::uint8_t {
        kNull,
        kBool,
        kInteger,   // stored as an integer, fits in i64
        kUnsigned,  // an integer above the largest i64
        kFloat,
        kString,
        kArray,
        kObject,
    };
    Kind kind = Kind::kNull;
    bool boolean = false;
    std::int64_t integer = 0;
    std::uint64_t large = 0;  // of kUnsigned
    double number = 0;        // of all three kinds of numbers, rounded where it must be
    std::string_view string;
    std::optional<GeoPoint> place;  // of an object that names one on earth

    [[nodiscard]] bool is_number() const {
        return kind == Kind::kInteger || kind == Kind::kUnsigned || kind == Kind::kFloat;
    }
};

/// The values at a path as conditions see them (spec data.md §5.2). Kept between uses for its
/// memory.
struct PathValues {
    /// The length of each value that the path leads to: an array's length, 0 of null, else 1. Empty
    /// when it leads nowhere.
    std::vector<std::uint64_t> counts;
    /// Those values, but the elements of an array in place of it (one level).
    std::vector<ValueView> elements;
    void clear() {
        counts.clear();
        elements.clear();
    }
};

class PayloadReader {
  public:
    PayloadReader();
    ~PayloadReader();
    PayloadReader(PayloadReader&&) noexcept;
    PayloadReader& operator=(PayloadReader&&) noexcept;

    [[nodiscard]] bool read(std::string_view payload_json);
    void values_at(const JsonPath& path, PathValues& out) const;
    /// The same for each object in an array: `array` leads to its elements, `inner` on from there.
    /// `next(number)` gives the place for the values of an object. Returns how many there are.
    std::size_t values_in_objects(const JsonPath& array, const JsonPath& inner,
                                  const std::function<PathValues&(std::size_t)>& next) const;

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::model
