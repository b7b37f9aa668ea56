// SPDX-License-Identifier: Apache-2.0
// Tests CSV parsing and layout detection on the dialects that common programs write.
#include <gtest/gtest.h>

#include "cli/formats/csv_layout.hpp"
#include "cli/formats/csv_reader.hpp"

namespace qdrantd::cli {
namespace {

using Rows = std::vector<std::vector<std::string>>;

CsvReader reader_of(std::string text, char separator = ',') {
    return CsvReader(
        [text = std::move(text)](std::string& out) mutable -> Result<bool> {
            out += std::exchange(text, {});
            return !out.empty();
        },
        separator);
}

Rows rows_of(const std::string& text, char separator = ',') {
    auto reader = reader_of(text, separator);
    Rows rows;
    for (CsvRow row;;) {
        const auto more = reader.next(row);
        EXPECT_TRUE(more.ok()) << describe(more.error());
        if (!more.ok() || !*more) return rows;
        rows.emplace_back(row.cells().begin(), row.cells().end());
    }
}

TEST(CsvReader, AcceptsAllLineEndingsAndQuotedCells) {
    const Rows expected{{"a", "b"}, {"1", "2"}};
    for (const auto* text : {"a,b\n1,2\n", "a,b\r\n1,2\r\n", "a,b\r1,2", "a,b\n1,2"})
        EXPECT_EQ(rows_of(text), expected) << text;
    EXPECT_EQ(rows_of("\"a \"\"b\"\", c\",\"two\r\nlines\"\n,\n"),
              (Rows{{"a \"b\", c", "two\r\nlines"}, {"", ""}}));
}

TEST(CsvReader, DistinguishesExplicitQuotesFromRequiredOnes) {
    auto reader = reader_of("a,\"b\",\"c,d\",\"\"\n\"x\",y\n");
    CsvRow row;
    ASSERT_TRUE(reader.next(row).ok());
    const std::vector<Quotes> first{row.quotes(0), row.quotes(1), row.quotes(2), row.quotes(3)};
    EXPECT_EQ(first,
              (std::vector{Quotes::kNone, Quotes::kExplicit, Quotes::kNeeded, Quotes::kExplicit}));
    ASSERT_TRUE(reader.next(row).ok());
    EXPECT_EQ(row.quotes(0), Quotes::kExplicit);
    EXPECT_EQ(row.quotes(1), Quotes::kNone);
}

TEST(CsvReader, ContinuesAfterAMalformedRow) {
    auto reader = reader_of("1,\"a\"b,c\n2,d\n");
    CsvRow row;
    const auto broken = reader.next(row);
    ASSERT_FALSE(broken.ok());
    EXPECT_EQ(broken.error().code, ErrorCode::kFormat);
    EXPECT_EQ(row.line(), 1U);
    ASSERT_TRUE(reader.next(row).ok());
    EXPECT_EQ(row.line(), 2U);
    EXPECT_EQ(row.cells().back(), "d");
}

TEST(CsvReader, NamesTheLineOfAQuoteThatIsNeverClosed) {
    auto reader = reader_of("a,b\n1,\"open\n2,3\n");
    CsvRow row;
    ASSERT_TRUE(reader.next(row).ok());
    const auto broken = reader.next(row);
    ASSERT_FALSE(broken.ok());
    EXPECT_EQ(broken.error().message, "the quote that opens a cell in line 2 is never closed");
}

TEST(CsvLayout, FindsSeparatorAndHeader) {
    struct Case {
        const char* text;
        char separator;
        std::uint64_t line;
    };
    for (const auto& sample :
         {Case{"id,name\n1,a\n2,b\n", ',', 1}, Case{"id;price\n1;3,14\n2;2,50\n", ';', 1},
          Case{"id\tname\n1\ta, b\n2\tc\n", '\t', 1}, Case{"sep=;\nid;name\n1;a\n", ';', 2},
          Case{"Sales of May\n\nid,name\n1,a\n2,b\n", ',', 3},
          Case{"Sales of May,,,\nid,name,x,y\n1,a,2,3\n2,b,3,4\n", ',', 2}}) {
        const auto layout = detect_layout(sample.text, {});
        ASSERT_TRUE(layout.ok()) << sample.text << describe(layout.error());
        EXPECT_EQ(layout->separator, sample.separator) << sample.text;
        EXPECT_EQ(layout->header_line, sample.line) << sample.text;
        EXPECT_EQ(layout->columns.front(), "id");
    }
}

TEST(CsvLayout, DetectsSpacesAfterSeparators) {
    const std::string text = "id, name, n\n1, \"Red, blue\", 5\n";
    const auto layout = detect_layout(text, {});
    ASSERT_TRUE(layout.ok());
    EXPECT_TRUE(layout->space_after_separator);
    EXPECT_EQ(layout->columns.back(), "n");
    EXPECT_FALSE(detect_layout("id,name\n1, a\n", {})->space_after_separator);
    EXPECT_TRUE(detect_layout("id, name\n1,\"a\"\n", {})->space_after_separator);
}

TEST(CsvLayout, MakesColumnNamesUnique) {
    const auto layout = detect_layout(",name,name\n0,a,b\n", {});
    ASSERT_TRUE(layout.ok());
    EXPECT_EQ(layout->columns, (std::vector<std::string>{"column_1", "name", "name_2"}));
}

TEST(CsvLayout, RejectsDataInPlaceOfAHeader) {
    const auto layout = detect_layout("1,a,0.5\n2,b,0.7\n", {});
    ASSERT_FALSE(layout.ok());
    EXPECT_NE(layout.error().message.find("--columns"), std::string::npos);
    const auto named = detect_layout("1,a,0.5\n2,b,0.7\n", {std::nullopt, {"id", "name", "x"}});
    ASSERT_TRUE(named.ok());
    EXPECT_EQ(named->header_line, 0U);
    EXPECT_FALSE(detect_layout("", {}).ok());
}

}  // namespace
}  // namespace qdrantd::cli
