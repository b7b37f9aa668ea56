// SPDX-License-Identifier: Apache-2.0
#include "cli/formats/cell_types.hpp"

#include <gtest/gtest.h>

namespace qdrantd::cli {
namespace {

ColumnProfile look_at(std::initializer_list<const char*> cells) {
    ColumnProfile look;
    std::uint64_t line = 2;
    for (const auto* cell : cells)
        look.look(cell, line++);
    return look;
}

CellType type_of(std::initializer_list<const char*> cells,
                 DecimalSeparator mark = DecimalSeparator::kUnknown) {
    return look_at(cells).type(mark);
}

TEST(ColumnProfile, NumbersAreNumbersWhereNothingIsLost) {
    EXPECT_EQ(type_of({"1", "", "-20"}), CellType::kInteger);
    EXPECT_EQ(type_of({"1", "2.5", "1e-05"}), CellType::kNumber);
    EXPECT_EQ(type_of({"1.50", "20.10"}), CellType::kNumber);
    EXPECT_EQ(type_of({"18446744073709551615"}), CellType::kInteger);
    EXPECT_EQ(type_of({"true", "False"}), CellType::kBoolean);
    EXPECT_EQ(type_of({"[\"a\",\"b\"]", "{\"x\":1}"}), CellType::kJson);
}

TEST(ColumnProfile, WhatANumberWouldDamageStaysText) {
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
        auto look = look_at({"1"});
        look.add(look_at({"2", cell}));
        EXPECT_EQ(look.type(DecimalSeparator::kUnknown), CellType::kText) << cell;
        EXPECT_EQ(
            look.ambiguity(DecimalSeparator::kUnknown),
            std::string("'") + cell + "' in line 3 cannot be stored exactly as a 64-bit number");
    }
}

TEST(ColumnProfile, CommasAreDecimalsOnlyWhereThatIsClear) {
    EXPECT_EQ(type_of({"3,14", "2,5"}), CellType::kNumber);
    EXPECT_TRUE(look_at({"3,14", "2"}).has_decimal_comma());
    const auto unclear = look_at({"1,234", "2,500"});
    EXPECT_FALSE(unclear.has_decimal_comma());
    EXPECT_EQ(unclear.type(DecimalSeparator::kUnknown), CellType::kText);
    EXPECT_NE(unclear.ambiguity(DecimalSeparator::kUnknown).find("--decimal"), std::string::npos);
    EXPECT_EQ(unclear.type(DecimalSeparator::kComma), CellType::kNumber);
    // Beside decimal commas a point may part thousands.
    EXPECT_EQ(type_of({"1.234"}), CellType::kNumber);
    EXPECT_EQ(type_of({"1.234"}, DecimalSeparator::kCommaDetected), CellType::kText);
    EXPECT_EQ(type_of({"1.234"}, DecimalSeparator::kComma), CellType::kGroupedInteger);
    EXPECT_EQ(type_of({"1,234", "5"}, DecimalSeparator::kPoint), CellType::kGroupedInteger);
    EXPECT_EQ(type_of({"1,234,567", "1,500"}), CellType::kGroupedInteger);
    EXPECT_EQ(type_of({"1,234,567", "1,5"}), CellType::kText);
}

TEST(ColumnProfile, NumbersWithBothMarksAreToldOf) {
    for (const auto* cell : {"1.234,50", "1,234,567.5", "-12.345,0"}) {
        const auto look = look_at({"5", cell, "7"});
        EXPECT_EQ(look.type(DecimalSeparator::kUnknown), CellType::kText);
        EXPECT_NE(look.ambiguity(DecimalSeparator::kUnknown).find(std::string("'") + cell + "' in line 3"),
                  std::string::npos)
            << look.ambiguity(DecimalSeparator::kUnknown);
    }
    EXPECT_EQ(look_at({"12.34,5"}).ambiguity(DecimalSeparator::kUnknown), "");
}

TEST(ColumnProfile, PartsOfAColumnMakeTheWhole) {
    auto look = look_at({"1", "2.5"});
    look.add(look_at({"3"}));
    EXPECT_EQ(look.type(DecimalSeparator::kUnknown), CellType::kNumber);
    look.add(look_at({"x"}));
    EXPECT_EQ(look.type(DecimalSeparator::kUnknown), CellType::kText);
}

TEST(ColumnProfile, TellsWhichCellKeepsNumbersFromBeingOnes) {
    ColumnProfile look;
    for (std::uint64_t line = 2; line < 40; ++line)
        look.look(line == 17 ? "n/a" : "5", line);
    EXPECT_EQ(look.ambiguity(DecimalSeparator::kUnknown), "'n/a' in line 17 is no number");
    EXPECT_EQ(look_at({"red", "blue"}).ambiguity(DecimalSeparator::kUnknown), "");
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

TEST(VectorText, TakesListsAsProgramsSaveThem) {
    for (const auto* text : {"[0.5, -1, 2e-3]", "0.5 -1 2e-3", "[ 0.5 -1.\n 2e-3]", "0.5;-1;2e-3",
                             "0,5;-1;2e-3", "(0.5,-1,2e-3)"}) {
        std::string json;
        const auto count = append_vector(json, text);
        ASSERT_TRUE(count.ok()) << text << describe(count.error());
        EXPECT_EQ(*count, 3U) << text;
        EXPECT_EQ(json, "[0.5,-1,2e-3]") << text;
    }
}

TEST(VectorText, NamesWhatIsNoNumber) {
    const auto error = [](const char* text) {
        std::string json;
        const auto count = append_vector(json, text);
        return count.ok() ? std::string() : count.error().message;
    };
    EXPECT_EQ(error("[0.1, nan]"), "number 2 of the vector is 'nan'");
    EXPECT_NE(error("[0.1 0.2 ... 0.9]").find("cut short"), std::string::npos);
    EXPECT_EQ(error("[]"), "the vector is empty");
    EXPECT_FALSE(is_vector("5"));
    EXPECT_TRUE(is_vector("[5, 6]"));
}

}  // namespace
}  // namespace qdrantd::cli
