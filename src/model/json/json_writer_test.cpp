// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/json/json_writer.hpp>

#include <limits>
#include <vector>

#include <gtest/gtest.h>

namespace qdrantd::model {
namespace {

TEST(JsonWriter, PrintsTheShortestFloats) {
    EXPECT_EQ(json_text(0.1F), "0.1");
    EXPECT_EQ(json_text(1.0F), "1.0");
    EXPECT_EQ(json_text(-0.0F), "-0.0");
    EXPECT_EQ(json_text(100000.0F), "100000.0");
    EXPECT_EQ(json_text(1e-7F), "1e-7");
    EXPECT_EQ(json_text(1e20F), "1e20");
    EXPECT_EQ(json_text(-2.5e-100), "-2.5e-100");
    EXPECT_EQ(json_text(std::numeric_limits<float>::quiet_NaN()), "null");
}

TEST(JsonWriter, EscapesStringsAndReplacesInvalidUtf8) {
    EXPECT_EQ(json_text("a\"\\\n\x01\xc3\xa9\xff"), "\"a\\\"\\\\\\n\\u0001\xc3\xa9\xef\xbf\xbd\"");
}

TEST(JsonWriter, KeepsCharactersThatCrossWordsAndChunks) {
    std::string text;
    for (int i = 0; i < 5000; ++i)
        text += "\xe2\x82\xac";
    EXPECT_EQ(json_text(text), '"' + text + '"');
    EXPECT_EQ(json_text(std::string(5000, '\x01')).size(), 6 * 5000U + 2);
}

TEST(JsonWriter, OmitsAbsentMembers) {
    const std::optional<int> absent;
    EXPECT_EQ(json_text({{"a", absent},
                         {"b", or_null(absent)},
                         {"c", unless_empty("")},
                         {"d", {{"e", PeerId(7)}, {"f", true}}},
                         {"g", JsonTimestamp{1}}}),
              R"({"b":null,"d":{"e":7,"f":true},"g":"1970-01-01T00:00:00.000001Z"})");
}

TEST(JsonWriter, PlacesCommas) {
    JsonWriter out;
    out.begin_array();
    out.value("[");
    out.floats({});
    out.floats(std::vector<float>{1, 1e-9F});
    out.begin_object({{"a", ":"}});
    out.key("b").array(std::vector<int>{1, -2});
    out.end_object();
    out.value(nullptr);
    out.end_array();
    EXPECT_EQ(out.take(), R"(["[",[],[1.0,1e-9],{"a":":","b":[1,-2]},null])");
    EXPECT_EQ(out.text(), "");
}

}  // namespace
}  // namespace qdrantd::model
