// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/json/json_fields.hpp>

#include <gtest/gtest.h>

#include <qdrantd/model/query/query_rules.hpp>

namespace qdrantd::model {
namespace {

struct TableSample {
    static constexpr EnumName kOrderNames[]{{"asc", false}, {"desc", true}};
    std::uint32_t id = 0;
    std::optional<std::uint64_t> limit;
    bool descending = false;

    std::vector<JsonField> fields() {
        return {{"id", id, Presence::kRequired},
                {{"limit", "top"}, limit, bounds::kLimit},
                {"order", descending, kOrderNames}};
    }

    /// Returns the error message, or "" on success.
    std::string read(std::string text, UnknownFields unknown = UnknownFields::kIgnore) {
        JsonParser parser;
        ValidationIssues issues;
        auto status = read_object(*parser.parse(text, issues), "a sample", fields(), unknown);
        if (status.ok()) status = issues.status();
        return status.ok() ? ""
                           : status.error().message.substr(status.error().message.find(": ") + 2);
    }

    std::string write(AbsentFields absent) {
        JsonWriter out;
        write_object(out, fields(), absent);
        return out.take();
    }
};

TEST(JsonFields, DecodesAndEncodesWithOneTable) {
    TableSample sample;
    EXPECT_EQ(sample.read(R"({"order":"desc","":1,"limit":null,"id":7})"), "");
    EXPECT_EQ(sample.write(AbsentFields::kOmit), R"({"id":7,"order":"desc"})");
    EXPECT_EQ(sample.write(AbsentFields::kNull), R"({"id":7,"limit":null,"order":"desc"})");
}

TEST(JsonFields, NamesTheFieldAsTheClientDid) {
    TableSample sample;
    EXPECT_EQ(sample.read("[]"), "invalid type: sequence, expected a sample");
    EXPECT_EQ(sample.read(R"({"id":null,"limit":"x"})"), "missing field `id`");
    EXPECT_EQ(sample.read(R"({"id":1,"top":"x"})"),
              R"(top: invalid type: string "x", expected u64)");
    EXPECT_EQ(sample.read(R"({"id":1,"top":1,"limit":1})"), "duplicate field `limit`");
    EXPECT_EQ(sample.read(R"({"id":1,"limit":0})"),
              "[limit: value 0 invalid, must be 1 or larger]");
    EXPECT_EQ(sample.read(R"({"id":1,"order":"up"})"),
              "order: unknown variant `up`, expected `asc` or `desc`");
    EXPECT_EQ(sample.read(R"({"x":1})", UnknownFields::kReject),
              "unknown field `x`, expected one of `id`, `limit`, `order`");
}

TEST(JsonFields, DecodesOnlyTheFirstAlternative) {
    JsonParser parser;
    const auto root = *parser.parse_stored(R"({"c":"not a number","b":2,"a":null})");
    std::uint32_t number = 0;
    EXPECT_TRUE(*read_variant(root, "", {{"a", number}, {"b", number}, {"c", number}}));
    EXPECT_EQ(number, 2U);
    EXPECT_FALSE(*read_variant(root, "", {{"a", number}}));
    EXPECT_EQ(read_variant(root, "", {{"b", number}, {"c", number}}, "several").error().message,
              "several");
}

}  // namespace
}  // namespace qdrantd::model
