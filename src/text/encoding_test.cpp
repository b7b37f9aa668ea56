// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/text/encoding.hpp>

#include <gtest/gtest.h>

namespace qdrantd::text {
namespace {

using namespace std::string_view_literals;

std::string converted(const std::string& encoding, std::string_view bytes, std::size_t step) {
    auto converter = Utf8Converter::open(encoding);
    std::string out;
    for (std::size_t at = 0; at < bytes.size(); at += step) {
        const auto piece = bytes.substr(at, step);
        EXPECT_TRUE(converter->convert(piece, at + step >= bytes.size(), out).ok());
    }
    return out;
}

TEST(Encoding, ConvertsInputSplitAtAnyByte) {
    for (const std::size_t step : {1U, 2U, 3U, 100U}) {
        EXPECT_EQ(converted("windows-1252", "caf\xE9 \x80", step), "café €");
        EXPECT_EQ(converted("UTF-16LE", "a\0\x3D\xD8\x00\xDE"sv, step), "a😀");
    }
}

TEST(Encoding, ConvertsLongTexts) {
    const std::string bytes(100'000, '\xE9');
    EXPECT_EQ(converted("windows-1252", bytes, 70'000).size(), 200'000U);
}

TEST(Encoding, RejectsUnknownEncodingAndInvalidBytes) {
    EXPECT_EQ(Utf8Converter::open("klingon").error().message, "unknown encoding 'klingon'");
    EXPECT_FALSE(Utf8Converter::open("").ok());
    auto converter = Utf8Converter::open("UTF-16LE");
    std::string out;
    EXPECT_FALSE(converter->convert("abc", true, out).ok());
}

}  // namespace
}  // namespace qdrantd::text
