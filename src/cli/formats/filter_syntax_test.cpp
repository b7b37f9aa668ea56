// SPDX-License-Identifier: Apache-2.0
#include "cli/formats/filter_syntax.hpp"

#include <gtest/gtest.h>

namespace qdrantd::cli {
namespace {

std::string convert_filter(const char* text) {
    const auto filter = filter_json(text);
    return filter.ok() ? *filter : filter.error().message;
}

TEST(FilterText, ConvertsConditionsToApiFilters) {
    EXPECT_EQ(convert_filter("city=Berlin year>=2020"),
              R"({"must":[{"key":"city","match":{"value":"Berlin"}},)"
              R"({"key":"year","range":{"gte":2020}}]})");
    EXPECT_EQ(convert_filter("tag!=old"),
              R"({"must_not":[{"key":"tag","match":{"value":"old"}}]})");
    EXPECT_EQ(convert_filter("city=Berlin,'New York'"),
              R"({"must":[{"key":"city","match":{"any":["Berlin","New York"]}}]})");
    EXPECT_EQ(convert_filter("price=9.5"),
              R"({"must":[{"key":"price","range":{"gte":9.5,"lte":9.5}}]})");
    EXPECT_EQ(convert_filter("open=true zip=\"01067\""),
              R"({"must":[{"key":"open","match":{"value":true}},)"
              R"({"key":"zip","match":{"value":"01067"}}]})");
    EXPECT_EQ(convert_filter("date<2024-05-01"),
              R"({"must":[{"key":"date","range":{"lt":"2024-05-01"}}]})");
    EXPECT_EQ(convert_filter("a.b[].c=x"), R"({"must":[{"key":"a.b[].c","match":{"value":"x"}}]})");
    EXPECT_EQ(convert_filter(R"({"must":[]})"), R"({"must":[]})");
}

TEST(FilterText, NamesTheInvalidCondition) {
    EXPECT_NE(convert_filter("Berlin").find("'Berlin' is not a condition"), std::string::npos);
    EXPECT_EQ(convert_filter("city="), "city= has no value");
    EXPECT_NE(convert_filter("city='Berlin").find("never closed"), std::string::npos);
    EXPECT_NE(convert_filter("year>1,2").find("takes one value"), std::string::npos);
    EXPECT_NE(convert_filter("{\"must\":").find("not valid JSON"), std::string::npos);
}

}  // namespace
}  // namespace qdrantd::cli
