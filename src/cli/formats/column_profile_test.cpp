// SPDX-License-Identifier: Apache-2.0
#include "cli/formats/column_profile.hpp"

#include <gtest/gtest.h>

namespace qdrantd::cli {
namespace {

ColumnProfile profile_of(std::initializer_list<const char*> cells) {
    ColumnProfile profile;
    std::uint64_t line = 2;
    for (const auto* cell : cells)
        profile.observe(cell, line++);
    return profile;
}

CellType type_of(std::initializer_list<const char*> cells,
                 DecimalSeparator decimal = DecimalSeparator::kUnknown) {
    return profile_of(cells).type(decimal);
}

TEST(ColumnProfile, InfersNumericTypesWhenLossless) {
    EXPECT_EQ(type_of({"1", "", "-20"}), CellType::kInteger);
    EXPECT_EQ(type_of({"1", "2.5", "1e-05"}), CellType::kNumber);
    EXPECT_EQ(type_of({"1.50", "20.10"}), CellType::kNumber);
    EXPECT_EQ(type_of({"18446744073709551615"}), CellType::kInteger);
    EXPECT_EQ(type_of({"true", "False"}), CellType::kBoolean);
    EXPECT_EQ(type_of({"[\"a\",\"b\"]", "{\"x\":1}"}), CellType::kJson);
}

TEST(ColumnProfile, KeepsTextThatConversionWouldAlter) {
    for (const auto* cell : {"007", "+4912345", "12E4", "2024-05-01", "01/02/2024", "1 234",
                             "18446744073709551616", "0.12345678901234567890", "1.2.3", "-0", "5%"})
        EXPECT_EQ(type_of({"1", cell}), CellType::kText) << cell;
    EXPECT_EQ(type_of({"1.9", "1.10"}), CellType::kText);  // versions
    EXPECT_EQ(type_of({}), CellType::kText);
}

TEST(ColumnProfile, CountsOnlySignificantDigits) {
    for (const auto* cell :
         {"0.30000000000000004", "0.027559113243068367", "-0.00012345678901234567",
          "0,30000000000000004", "2.500000000000000000000", "1.000000000000000056e-01",
          "0.000000000000000000e+00", "4.9406564584124654e-324"})
        EXPECT_EQ(type_of({"1", cell}), CellType::kNumber) << cell;
}

TEST(ColumnProfile, NamesTheNumberThatWouldLoseDigits) {
    for (const auto* cell :
         {"0.12345678901234567890", "18446744073709551616", "1e+999", "1e-999"}) {
        auto profile = profile_of({"1"});
        profile.add(profile_of({"2", cell}));
        EXPECT_EQ(profile.type(DecimalSeparator::kUnknown), CellType::kText) << cell;
        EXPECT_EQ(
            profile.ambiguity(DecimalSeparator::kUnknown),
            std::string("'") + cell + "' in line 3 cannot be stored exactly as a 64-bit number");
    }
}

TEST(ColumnProfile, TreatsCommasAsDecimalsOnlyWhenUnambiguous) {
    EXPECT_EQ(type_of({"3,14", "2,5"}), CellType::kNumber);
    EXPECT_TRUE(profile_of({"3,14", "2"}).has_decimal_comma());
    const auto ambiguous = profile_of({"1,234", "2,500"});
    EXPECT_FALSE(ambiguous.has_decimal_comma());
    EXPECT_EQ(ambiguous.type(DecimalSeparator::kUnknown), CellType::kText);
    EXPECT_NE(ambiguous.ambiguity(DecimalSeparator::kUnknown).find("--decimal"), std::string::npos);
    EXPECT_EQ(ambiguous.type(DecimalSeparator::kComma), CellType::kNumber);
    // In a file with decimal commas, a point may be a thousands separator.
    EXPECT_EQ(type_of({"1.234"}), CellType::kNumber);
    EXPECT_EQ(type_of({"1.234"}, DecimalSeparator::kCommaDetected), CellType::kText);
    EXPECT_EQ(type_of({"1.234"}, DecimalSeparator::kComma), CellType::kGroupedInteger);
    EXPECT_EQ(type_of({"1,234", "5"}, DecimalSeparator::kPoint), CellType::kGroupedInteger);
    EXPECT_EQ(type_of({"1,234,567", "1,500"}), CellType::kGroupedInteger);
    EXPECT_EQ(type_of({"1,234,567", "1,5"}), CellType::kText);
}

TEST(ColumnProfile, ReportsNumbersWithBothSeparators) {
    for (const auto* cell : {"1.234,50", "1,234,567.5", "-12.345,0"}) {
        const auto profile = profile_of({"5", cell, "7"});
        EXPECT_EQ(profile.type(DecimalSeparator::kUnknown), CellType::kText);
        EXPECT_NE(profile.ambiguity(DecimalSeparator::kUnknown)
                      .find(std::string("'") + cell + "' in line 3"),
                  std::string::npos)
            << profile.ambiguity(DecimalSeparator::kUnknown);
    }
    EXPECT_EQ(profile_of({"12.34,5"}).ambiguity(DecimalSeparator::kUnknown), "");
}

TEST(ColumnProfile, MergesProfiles) {
    auto profile = profile_of({"1", "2.5"});
    profile.add(profile_of({"3"}));
    EXPECT_EQ(profile.type(DecimalSeparator::kUnknown), CellType::kNumber);
    profile.add(profile_of({"x"}));
    EXPECT_EQ(profile.type(DecimalSeparator::kUnknown), CellType::kText);
}

TEST(ColumnProfile, NamesTheCellThatIsNotANumber) {
    ColumnProfile profile;
    for (std::uint64_t line = 2; line < 40; ++line)
        profile.observe(line == 17 ? "n/a" : "5", line);
    EXPECT_EQ(profile.ambiguity(DecimalSeparator::kUnknown), "'n/a' in line 17 is not a number");
    EXPECT_EQ(profile_of({"red", "blue"}).ambiguity(DecimalSeparator::kUnknown), "");
}

TEST(CellText, IsWrittenAsJson) {
    const auto json = [](const char* cell, CellType type) {
        std::string out;
        append_cell(out, cell, type);
        return out;
    };
    EXPECT_EQ(json("a \"b\"", CellType::kText), R"("a \"b\"")");
    EXPECT_EQ(json(" 3,14 ", CellType::kNumber), "3.14");
    EXPECT_EQ(json("TRUE", CellType::kBoolean), "true");
    EXPECT_EQ(json("-1,234,567", CellType::kGroupedInteger), "-1234567");
    EXPECT_EQ(json("1.50", CellType::kNumber), "1.50");
}

TEST(VectorText, AcceptsCommonNotations) {
    for (const auto* text : {"[0.5, -1, 2e-3]", "0.5 -1 2e-3", "[ 0.5 -1.\n 2e-3]", "0.5;-1;2e-3",
                             "0,5;-1;2e-3", "(0.5,-1,2e-3)"}) {
        std::string json;
        const auto count = append_vector(json, text);
        ASSERT_TRUE(count.ok()) << text << describe(count.error());
        EXPECT_EQ(*count, 3U) << text;
        EXPECT_EQ(json, "[0.5,-1,2e-3]") << text;
    }
}

TEST(VectorText, NamesTheInvalidElement) {
    const auto error = [](const char* text) {
        std::string json;
        const auto count = append_vector(json, text);
        return count.ok() ? std::string() : count.error().message;
    };
    EXPECT_EQ(error("[0.1, nan]"), "element 2 of the vector is not a number: 'nan'");
    EXPECT_NE(error("[0.1 0.2 ... 0.9]").find("truncated"), std::string::npos);
    EXPECT_EQ(error("[]"), "the vector is empty");
    EXPECT_FALSE(is_vector("5"));
    EXPECT_TRUE(is_vector("[5, 6]"));
}

}  // namespace
}  // namespace qdrantd::cli
