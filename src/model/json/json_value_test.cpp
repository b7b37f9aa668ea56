// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <qdrantd/model/json/json_diagnostics.hpp>
#include <qdrantd/model/json/json_value.hpp>

namespace qdrantd::model {
namespace {

std::string error_of(std::string text) {
    JsonParser parser;
    ValidationIssues issues;
    const auto root = parser.parse(text, issues);
    return root.ok() ? "" : root.error().message;
}

TEST(JsonValue, NamesLineAndColumnOfMalformedText) {
    EXPECT_EQ(error_of(""),
              "Format error in JSON body: EOF while parsing a value at line 1 column 0");
    EXPECT_EQ(error_of("{\"a\":1,}"),
              "Format error in JSON body: trailing comma at line 1 column 8");
    EXPECT_EQ(error_of("{} x"),
              "Format error in JSON body: trailing characters at line 1 column 4");
    EXPECT_EQ(error_of("[1,\n NaN]"),
              "Format error in JSON body: expected value at line 2 column 2");
    EXPECT_EQ(error_of("[1e400]"),
              "Format error in JSON body: number out of range at line 1 column 7");
}

TEST(JsonValue, TreatsLongFractionAsUnderflow) {
    const auto tiny = "0." + std::string(400, '0') + "1";
    EXPECT_FALSE(locate_json_error("[" + tiny + "]", kMaxJsonDepth));
    EXPECT_TRUE(locate_json_error("[1" + std::string(400, '0') + "]", kMaxJsonDepth));
}

TEST(JsonValue, BlanksOnlyTrailingCommas) {
    const auto blanked = [](std::string text) {
        blank_trailing_commas(text);
        return text;
    };
    EXPECT_EQ(blanked("{\"a\":[1,2, ],\n}"), "{\"a\":[1,2  ] \n}");
    EXPECT_EQ(blanked("[\",]\\\",}\",]"), "[\",]\\\",}\" ]");
    for (const std::string text : {"[,]", "{,}", "[1,,]", "{\"a\":,}", "[1,2]", "[\"a"})
        EXPECT_EQ(blanked(text), text);
}

TEST(JsonValue, RejectsInvalidUnicode) {
    EXPECT_NE(error_of("[\"\\ud800\"]"), "");
    EXPECT_NE(error_of("[\"\\udc00\"]"), "");
    EXPECT_NE(error_of("[\"\\ud800\\u0041\"]"), "");
    EXPECT_EQ(error_of("[\"\\ud83d\\ude00\"]"), "");
    EXPECT_NE(error_of("[\"\xff\"]"), "");
    EXPECT_NE(error_of("[\"\xed\xa0\x80\"]"), "");
}

TEST(JsonValue, AcceptsUtf8BomAndNamesOtherEncodings) {
    using namespace std::string_literals;
    EXPECT_EQ(error_of("\xEF\xBB\xBF{\"a\":1}"), "");
    const std::string wide = "Format error in JSON body: the text is UTF-16, but JSON is UTF-8";
    EXPECT_EQ(error_of("\xFF\xFE{\0}\0"s), wide);
    EXPECT_EQ(error_of("\xFE\xFF\0{\0}"s), wide);
    EXPECT_EQ(error_of("{\0}\0"s), wide);
    EXPECT_EQ(error_of("\0{\0}"s), wide);
    EXPECT_NE(error_of("{\0\0\0}\0\0\0"s).find("UTF-32"), std::string::npos);
    EXPECT_NE(error_of("[\"caf\xE9 au lait\"]").find("windows-1252) at line 1 column 6"),
              std::string::npos);
    // A truncated character and a lone surrogate do not suggest another encoding.
    EXPECT_EQ(error_of("[\"\xE4\xB8").find("windows"), std::string::npos);
    EXPECT_EQ(error_of("[\"\xED\xA0\x80\"]").find("windows"), std::string::npos);
}

TEST(JsonValue, ParserAndLocatorShareDepthLimit) {
    const auto nested = [](std::size_t depth) {
        return std::string(depth, '[') + "1" + std::string(depth, ']');
    };
    EXPECT_EQ(error_of(nested(kMaxJsonDepth - 1)), "");
    EXPECT_EQ(error_of(nested(kMaxJsonDepth)),
              "Format error in JSON body: recursion limit exceeded at line 1 column 129");
    EXPECT_EQ(error_of(nested(1'000'000)),
              "Format error in JSON body: recursion limit exceeded at line 1 column 129");
    EXPECT_FALSE(locate_json_error(nested(kMaxJsonDepth - 1), kMaxJsonDepth).has_value());
}

TEST(JsonValue, KeepsIntegersBeyond64BitsAsFloats) {
    JsonParser parser;
    ValidationIssues issues;
    std::string text =
        R"({"a":18446744073709551616,"b":"18446744073709551616","c":[1,-9223372036854775809]})";
    const auto root = parser.parse(text, issues);
    ASSERT_TRUE(root.ok()) << root.error().message;
    EXPECT_EQ(
        root->text(),
        R"({"a":1.8446744073709552e19,"b":"18446744073709551616","c":[1,-9.223372036854776e18]})");
}

}  // namespace
}  // namespace qdrantd::model
