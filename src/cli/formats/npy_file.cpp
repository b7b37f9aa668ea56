// SPDX-License-Identifier: Apache-2.0
#include "cli/formats/npy_file.hpp"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstring>
#include <optional>

#include <fmt/format.h>

#include <qdrantd/vector/half.hpp>

namespace qdrantd::cli {

namespace {

constexpr std::size_t kVersionAt = kNpyMagic.size();
constexpr std::size_t kHeaderBytesMax = std::size_t{1} << 20;
constexpr std::size_t kNpyColumnsMax = 1 << 20;
constexpr std::size_t kNumberChars = 32;

/// Returns the value of `'key': …`, up to the next comma outside parentheses.
std::string_view value_of(std::string_view header, std::string_view key) {
    auto at = header.find(fmt::format("'{}'", key));
    if (at == std::string_view::npos) return {};
    at = header.find(':', at);
    if (at == std::string_view::npos) return {};
    at = std::min(header.find_first_not_of(' ', at + 1), header.size());
    if (at == header.size()) return {};
    const auto end = header.find_first_of(header[at] == '(' ? ")" : ",}", at);
    return header.substr(at, end == std::string_view::npos ? end : end - at);
}

std::optional<NpyHeader> shape_of_type(std::string_view type) {
    // The type includes its quotes, as in '<f4'.
    if (type.size() != 5) return std::nullopt;
    NpyHeader shape;
    shape.big_endian = type[1] == '>';
    shape.kind = type[2];
    shape.bytes = static_cast<std::size_t>(type[3] - '0');
    const bool floating =
        shape.kind == 'f' && (shape.bytes == 2 || shape.bytes == 4 || shape.bytes == 8);
    const bool integral = (shape.kind == 'i' || shape.kind == 'u') && shape.bytes <= 8 &&
                          std::has_single_bit(shape.bytes);
    if (!floating && !integral) return std::nullopt;
    return shape;
}

Result<NpyHeader> read_header(std::string_view header) {
    const auto type = value_of(header, "descr");
    auto shape = shape_of_type(type);
    if (!shape) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("the array has the unsupported element type {}; save it with "
                                 "numpy.save(path, array.astype('float32'))",
                                 type.empty() ? "(unknown)" : type)};
    }
    if (value_of(header, "fortran_order") != "False") {
        return Error{ErrorCode::kBadInput,
                     "the array is in column-major (Fortran) order; save it with numpy.save(path, "
                     "numpy.ascontiguousarray(array))"};
    }
    auto sizes = value_of(header, "shape");
    std::vector<std::uint64_t> numbers;
    const auto* const end = sizes.data() + sizes.size();
    for (const auto* at = sizes.data(); at != end;) {
        std::uint64_t number = 0;
        const auto read = std::from_chars(at, end, number);
        if (read.ec == std::errc()) numbers.push_back(number);
        at = read.ec == std::errc() ? read.ptr : at + 1;
    }
    if (numbers.size() != 2 || numbers[1] == 0 || numbers[1] > kNpyColumnsMax) {
        return Error{
            ErrorCode::kBadInput,
            fmt::format("the array has the shape {}), but vectors need (points, dimensions)",
                        sizes)};
    }
    shape->rows = numbers[0];
    shape->columns = numbers[1];
    return *shape;
}

template <typename T>
T load(const char* bytes, bool big_endian) {
    std::array<char, sizeof(T)> copy;
    std::memcpy(copy.data(), bytes, sizeof(T));
    if (big_endian) std::reverse(copy.begin(), copy.end());
    return std::bit_cast<T>(copy);
}

template <typename T>
bool append_number(std::string& out, T value) {
    if constexpr (std::is_floating_point_v<T>) {
        if (!std::isfinite(value)) return false;
    }
    std::array<char, kNumberChars> text;
    const auto end = std::to_chars(text.data(), text.data() + text.size(), value).ptr;
    out.append(text.data(), end);
    return true;
}

/// Returns false for NaN and infinity, which JSON cannot represent.
bool append_element(std::string& out, const char* bytes, const NpyHeader& shape) {
    const bool big = shape.big_endian;
    if (shape.kind == 'f') {
        if (shape.bytes == 2) {
            const auto half = load<std::uint16_t>(bytes, big);
            return (half & 0x7C00U) != 0x7C00U && append_number(out, vec::half_to_float(half));
        }
        if (shape.bytes == 4) return append_number(out, load<float>(bytes, big));
        return append_number(out, load<double>(bytes, big));
    }
    const bool is_signed = shape.kind == 'i';
    switch (shape.bytes) {
        case 1:
            return is_signed ? append_number(out, int{load<std::int8_t>(bytes, big)})
                             : append_number(out, int{load<std::uint8_t>(bytes, big)});
        case 2:
            return is_signed ? append_number(out, load<std::int16_t>(bytes, big))
                             : append_number(out, load<std::uint16_t>(bytes, big));
        case 4:
            return is_signed ? append_number(out, load<std::int32_t>(bytes, big))
                             : append_number(out, load<std::uint32_t>(bytes, big));
        default:
            return is_signed ? append_number(out, load<std::int64_t>(bytes, big))
                             : append_number(out, load<std::uint64_t>(bytes, big));
    }
}

}  // namespace

Result<NpyHeader> take_npy_header(std::string& text) {
    const Error truncated{ErrorCode::kFormat, "the .npy header is truncated"};
    if (text.size() < kVersionAt + 6) return truncated;
    const bool wide = text[kVersionAt] != 1;  // later versions have a 4-byte header length
    const std::size_t begin = kVersionAt + 2 + (wide ? 4 : 2);
    const auto* const at = text.data() + kVersionAt + 2;
    const std::size_t length =
        wide ? load<std::uint32_t>(at, false) : load<std::uint16_t>(at, false);
    if (length > kHeaderBytesMax) return Error{ErrorCode::kBadInput, "the .npy header is corrupt"};
    if (text.size() < begin + length) return truncated;
    auto shape = read_header(std::string_view(text).substr(begin, length));
    text.erase(0, begin + length);
    return shape;
}

std::string npy_header(std::uint64_t rows, std::size_t columns) {
    // The header has a fixed size, so that the row count can be filled in at the end.
    constexpr std::size_t kHeaderBytes = 128;
    std::string text(kNpyMagic);
    text += std::string_view("\x01\x00\x76\x00", 4);
    text += fmt::format("{{'descr': '<f4', 'fortran_order': False, 'shape': ({}, {}), }}", rows,
                        columns);
    text.resize(kHeaderBytes - 1, ' ');
    return text + '\n';
}

Result<NpyReader> NpyReader::open(ByteSource bytes) {
    std::string buffer;
    for (;;) {
        QD_ASSIGN(const bool more, bytes(buffer));
        auto shape = take_npy_header(buffer);
        if (shape.ok()) return NpyReader(std::move(bytes), *shape, std::move(buffer));
        if (shape.error().code != ErrorCode::kFormat || !more) return std::move(shape).error();
    }
}

Result<bool> NpyReader::next(std::string& json) {
    json.clear();
    if (row_ == shape_.rows) return false;
    const auto row_bytes = shape_.columns * shape_.bytes;
    while (buffer_.size() - at_ < row_bytes) {
        buffer_.erase(0, std::exchange(at_, 0));
        QD_ASSIGN(const bool more, bytes_(buffer_));
        if (!more) {
            return Error{
                ErrorCode::kBadInput,
                fmt::format("the file is truncated: it ends in row {} of {}", row_, shape_.rows)};
        }
    }
    json.push_back('[');
    std::optional<std::size_t> non_finite;
    for (std::size_t i = 0; i < shape_.columns; ++i) {
        if (i > 0) json.push_back(',');
        if (!append_element(json, buffer_.data() + at_ + i * shape_.bytes, shape_) && !non_finite)
            non_finite = i;
    }
    json.push_back(']');
    at_ += row_bytes;
    ++row_;
    if (non_finite)
        return Error{ErrorCode::kFormat, fmt::format("element {} is not finite", *non_finite)};
    return true;
}

}  // namespace qdrantd::cli
