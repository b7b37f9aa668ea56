// SPDX-License-Identifier: Apache-2.0
#include "model/json/short_float.hpp"

#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <string>

#include <gtest/gtest.h>

namespace qdrantd::model {
namespace {

std::string short_float_text(float value) {
    std::array<char, kShortFloatCharsMax> text{};
    const auto* end = write_short_float(text.data(), value);
    return end == nullptr ? "out of range"
                          : std::string(text.data(), static_cast<std::size_t>(end - text.data()));
}

std::string to_chars_text(float value) {
    std::array<char, 64> text{};
    const auto* end =
        std::to_chars(text.data(), text.data() + text.size(), value, std::chars_format::fixed).ptr;
    std::string digits(text.data(), static_cast<std::size_t>(end - text.data()));
    return digits.find('.') == std::string::npos ? digits + ".0" : digits;
}

TEST(ShortFloat, MatchesToChars) {
    const auto first = std::bit_cast<std::uint32_t>(1e-5F);
    const auto last = std::bit_cast<std::uint32_t>(std::nextafter(1e7F, 0.0F));
    const auto check = [&](std::uint32_t bits) {
        if (bits < first || bits > last) return true;
        const auto value = std::bit_cast<float>(bits);
        EXPECT_EQ(short_float_text(value), to_chars_text(value));
        EXPECT_EQ(short_float_text(-value), to_chars_text(-value));
        return !::testing::Test::HasFailure();
    };
    for (auto bits = first; bits < last; bits += 9973)
        ASSERT_TRUE(check(bits));
    // The spacing of floats changes at powers of two.
    for (std::uint32_t exponent = first >> 23U; exponent <= (last >> 23U) + 1; ++exponent) {
        for (std::uint32_t near = 0; near < 200; ++near)
            ASSERT_TRUE(check((exponent << 23U) + near - 100));
    }
    for (const float value : {1e0F, 1e1F, 1e2F, 1e3F, 1e4F, 1e5F, 1e6F})
        ASSERT_TRUE(check(std::bit_cast<std::uint32_t>(value)));
    ASSERT_TRUE(check(last));
}

TEST(ShortFloat, DeclinesValuesOutOfRange) {
    for (const float value : {0.0F, -0.0F, 9e-6F, 1e7F, -1e20F, INFINITY, std::nanf("")})
        EXPECT_EQ(short_float_text(value), "out of range") << value;
}

}  // namespace
}  // namespace qdrantd::model
