// SPDX-License-Identifier: Apache-2.0
// Reads the values at a path of a payload as C++ values, for indexing and ordering.
// How to use: use one reader per thread. read() a payload, then call values_at() for each path.
// Thread safety: none. Ownership: the results of values_at() are valid until the next read().
// Errors: read() returns false for invalid JSON, after which values_at() finds nothing.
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

/// One JSON value. For arrays and objects, only the kind is available.
struct ValueView {
    enum class Kind : std::uint8_t {
        kNull,
        kBool,
        kInteger,   // Written as an integer, and fits into int64.
        kUnsigned,  // An integer above INT64_MAX.
        kFloat,
        kString,
        kArray,
        kObject,
    };
    Kind kind = Kind::kNull;
    bool boolean = false;
    std::int64_t integer = 0;
    std::uint64_t large = 0;  // The value of a kUnsigned.
    double number = 0;        // Set for all three numeric kinds, rounded if necessary.
    std::string_view string;
    std::optional<GeoPoint> place;  // Set if the object is a valid geo point.

    [[nodiscard]] bool is_number() const {
        return kind == Kind::kInteger || kind == Kind::kUnsigned || kind == Kind::kFloat;
    }
};

/// The values at a path, as conditions see them. Reuse an instance to avoid allocations.
struct PathValues {
    /// The length of each value at the path: the size of an array, 0 for null, and otherwise 1.
    /// Empty if the path does not exist.
    std::vector<std::uint64_t> counts;
    /// The values themselves, with arrays flattened by one level.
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
    /// Like values_at(), but for each object in an array. `array` leads to the elements, and
    /// `inner` continues from there. `next(i)` returns the output for object i. Returns the number
    /// of objects.
    std::size_t values_in_objects(const JsonPath& array, const JsonPath& inner,
                                  const std::function<PathValues&(std::size_t)>& next) const;

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::model
