// SPDX-License-Identifier: Apache-2.0
#include "cli/formats/filter_syntax.hpp"

#include <gtest/gtest.h>

namespace qdrantd::cli {
namespace {

std::string json(const char* text) {
    const auto filter = filter_json(text);
    return filter.ok() ? *filter : filter.error().message;
}

TEST(FilterText, ConditionsAreThoseOfTheApi) {
    EXPECT_EQ(json("city=Berlin year>=2020"),
              R"({"must":[{"key":"city","match":{"value":"Berlin"}},)"
              R"({"key":"year","range":{"gte":2020}}]})");
    EXPECT_EQ(json("tag!=old"), R"({"must_not":[{"key":"tag","match":{"value":"old"}}]})");
    EXPECT_EQ(json("city=Berlin,'New York'"),
              R"({"must":[{"key":"city","match":{"any":["Berlin","New York"]}}]})");
    EXPECT_EQ(json("price=9.5"), R"({"must":[{"key":"price","range":{"gte":9.5,"lte":9.5}}]})");
    EXPECT_EQ(json("open=true zip=\"01067\""), R"({"must":[{"key":"open","match":{"value":true}},)"
                                               R"({"key":"zip","match":{"value":"01067"}}]})");
    EXPECT_EQ(json("date<2024-05-01"), R"({"must":[{"key":"date","range":{"lt":"2024-05-01"}}]})");
    EXPECT_EQ(json("a.b[].c=x"), R"({"must":[{"key":"a.b[].c","match":{"value":"x"}}]})");
    EXPECT_EQ(json(R"({"must":[]})"), R"({"must":[]})");
}

TEST(FilterText, WhatIsNoConditionIsNamed) {
    EXPECT_NE(json("Berlin").find("'Berlin' is no condition"), std::string::npos);
    EXPECT_EQ(json("city="), "city= has no value");
    EXPECT_NE(json("city='Berlin").find("never closed"), std::string::npos);
    EXPECT_NE(json("year>1,2").find("takes one value"), std::string::npos);
    EXPECT_NE(json("{\"must\":").find("no JSON"), std::string::npos);
}

}  // namespace
}  // namespace qdrantd::cli
