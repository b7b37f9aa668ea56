// SPDX-License-Identifier: Apache-2.0
// Vectors of a NumPy file (`.npy`), row by row. How to use: open() with what was read of the file
// so far, next() until it gives false. Thread safety: none. Errors: kBadInput for other shapes and
// types than lists of numbers have, and for a file that ends early.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cli {

/// What the first lines of such a file say.
struct NpyHeader {
    char kind = 'f';  // f: floating, i: integer, u: without a sign
    std::size_t bytes = 4;
    bool big_endian = false;
    std::uint64_t rows = 0;
    std::size_t columns = 0;
};
inline constexpr std::string_view kNpyMagic = "\x93NUMPY";

/// Takes the header off the front of `text`. kFormat: more of the file is needed.
Result<NpyHeader> take_npy_header(std::string& text);
/// What `export` writes in front of vectors of float32.
std::string npy_header(std::uint64_t rows, std::size_t columns);

class NpyReader {
  public:
    using ByteSource = std::function<Result<bool>(std::string& out)>;
    static Result<NpyReader> open(ByteSource bytes);

    /// Gives the next row as a JSON array; false at the end.
    Result<bool> next(std::string& json);
    [[nodiscard]] const NpyHeader& shape() const { return shape_; }
    [[nodiscard]] std::uint64_t row() const { return row_; }  // how many were given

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
