// SPDX-License-Identifier: Apache-2.0
#include "model/point/top_level_keys.hpp"

#include <gtest/gtest.h>

#include <qdrantd/model/point/payload.hpp>

namespace qdrantd::model {
namespace {

std::string extract(std::string_view json, std::initializer_list<const char*> paths) {
    TopLevelKeys keys;
    for (const auto* path : paths)
        keys.add(JsonPath::parse(path).value());
    return keys.extract(json);
}

TEST(TopLevelKeys, ExtractsCompleteValuesInPayloadOrder) {
    constexpr std::string_view kJson =
        R"({"a":1,"b":"x,\"}]{\\","c":{"a":[1,{"b":"]"}]},"d":[],"e":{},"f":null,"g":[[1],"}"],"h":-1.5})";
    EXPECT_EQ(extract(kJson, {"a"}), R"({"a":1})");
    EXPECT_EQ(extract(kJson, {"h", "b"}), R"({"b":"x,\"}]{\\","h":-1.5})");
    EXPECT_EQ(extract(kJson, {"c.a[].b", "c.x"}), R"({"c":{"a":[1,{"b":"]"}]}})");
    EXPECT_EQ(extract(kJson, {"d", "e", "f", "g"}), R"({"d":[],"e":{},"f":null,"g":[[1],"}"]})");
    EXPECT_EQ(extract(kJson, {"x", "aa"}), "{}");
    EXPECT_EQ(extract(kJson, {}), "{}");
    EXPECT_EQ(extract("{}", {"a"}), "{}");
}

TEST(TopLevelKeys, FindsKeysThatAreWrittenWithEscapes) {
    const auto payload = Payload::parse(R"({"\u0041\"\\\n":1,"\u00e4":2,"z":3})").value();
    TopLevelKeys keys;
    keys.add(JsonPath::key("A\"\\\n"));
    EXPECT_EQ(keys.extract(payload.json()), R"({"A\"\\\n":1})");
    keys.add(JsonPath::key("\xc3\xa4"));
    EXPECT_EQ(keys.extract(payload.json()),
              payload.json().substr(0, payload.json().size() - 7) + "}");
}

TEST(TopLevelKeys, ReturnsMalformedTextUnchanged) {
    constexpr std::string_view kComplete = R"({"a":{"b":[1,"x"]},"c":"yy"})";
    for (std::size_t size = 3; size < kComplete.size(); ++size) {
        const auto part = kComplete.substr(0, size);
        EXPECT_EQ(extract(part, {"a"}), part);
    }
    for (const std::string_view text :
         {"", "x", "[1,2,3]", "\"a\":1}", "{1:2}", "{\"a\"", "{{}}"}) {
        const auto extracted = extract(text, {"a"});
        EXPECT_TRUE(extracted == text || text.size() < 3) << text;
    }
}

}  // namespace
}  // namespace qdrantd::model
