// SPDX-License-Identifier: Apache-2.0
// Reads the vectors of a NumPy file (`.npy`) row by row.
// How to use: open() a byte source, then call next() until it returns false.
// Thread safety: not thread-safe.
// Errors: kBadInput if the file is truncated or is not a two-dimensional numeric array.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cli {

struct NpyHeader {
    char kind = 'f';  // f: float, i: signed integer, u: unsigned integer
    std::size_t bytes = 4;
    bool big_endian = false;
    std::uint64_t rows = 0;
    std::size_t columns = 0;
};
inline constexpr std::string_view kNpyMagic = "\x93NUMPY";

/// Parses the header and removes it from `text`. kFormat means that more input is needed.
Result<NpyHeader> take_npy_header(std::string& text);
/// Returns the header that `export` writes for float32 vectors.
std::string npy_header(std::uint64_t rows, std::size_t columns);

class NpyReader {
  public:
    using ByteSource = std::function<Result<bool>(std::string& out)>;
    static Result<NpyReader> open(ByteSource bytes);

    /// Stores the next row in `json` as an array. Returns false at the end.
    Result<bool> next(std::string& json);
    [[nodiscard]] const NpyHeader& shape() const { return shape_; }
    [[nodiscard]] std::uint64_t row() const { return row_; }  // the number of rows read so far

  private:
    NpyReader(ByteSource bytes, NpyHeader shape, std::string rest)
        : bytes_(std::move(bytes)), shape_(shape), buffer_(std::move(rest)) {}

    ByteSource bytes_;
    NpyHeader shape_;
    std::string buffer_;
    std::size_t at_ = 0;
    std::uint64_t row_ = 0;
};

}  // namespace qdrantd::cli
