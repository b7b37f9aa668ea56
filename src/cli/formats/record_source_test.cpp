// SPDX-License-Identifier: Apache-2.0
// Tests reading points from every supported file format.
#include "cli/formats/record_source.hpp"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <limits>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "cli/formats/npy_file.hpp"
#include "cli/formats/point_json.hpp"

namespace qdrantd::cli {
namespace {

class RecordSourceTest : public ::testing::Test {
  protected:
    void TearDown() override { std::filesystem::remove_all(directory_); }

    std::string file(const std::string& name, const std::string& bytes) {
        std::filesystem::create_directories(directory_);
        const auto path = directory_ / name;
        std::ofstream(path, std::ios::binary) << bytes;
        return path.string();
    }

    const std::filesystem::path directory_ =
        std::filesystem::temp_directory_path() /
        fmt::format("records_{}_{}", ::getpid(),
                    ::testing::UnitTest::GetInstance()->current_test_info()->name());
};

/// Returns the points, with `! line: message` for invalid records and `!!` for a fatal error.
std::vector<std::string> read_records(const std::string& path, const InputHints& hints = {}) {
    auto source = open_records(path, hints);
    if (!source.ok()) return {"!! " + source.error().message};
    std::vector<std::string> records;
    for (Record record;;) {
        const auto more = (*source)->next(record);
        if (more.ok() && !*more) return records;
        if (more.ok()) {
            records.push_back(record.json);
            continue;
        }
        const bool recoverable = more.error().code == ErrorCode::kFormat;
        records.push_back(
            fmt::format("{} {}: {}", recoverable ? "!" : "!!", record.line, more.error().message));
        if (!recoverable) return records;
    }
}

using Points = std::vector<std::string>;
const Points kTwoPoints{R"({"id":1,"vector":[0.1,2],"payload":{"a":"x"}})",
                        R"({"id":2,"vector":[0.3,4],"payload":{"a":"y"}})"};

TEST_F(RecordSourceTest, ReadsEveryJsonLayout) {
    const std::string first = R"({"id": 1, "vector": [0.1,2], "a": "x"})";
    const std::string second = R"({"id": 2, "vector": [0.3,4], "a": "y"})";
    EXPECT_EQ(read_records(file("lines", first + "\n\n" + second)), kTwoPoints);
    EXPECT_EQ(read_records(file("windows", first + "\r\n" + second + "\r\n")), kTwoPoints);
    EXPECT_EQ(read_records(file("list", "[" + first + ",\n" + second + "]\n")), kTwoPoints);
    EXPECT_EQ(read_records(
                  file("pretty", "{\n\"id\": 1,\n\"vector\": [0.1,2],\n\"a\": \"x\"}\n" + second)),
              kTwoPoints);
    EXPECT_EQ(read_records(file("api", kTwoPoints[0] + "\n" + kTwoPoints[1] + "\n")), kTwoPoints);
}

TEST_F(RecordSourceTest, RejectsExtraFieldsNextToThePayload) {
    const auto rejected =
        read_records(file("beside", R"({"id":1,"vector":[0.1,2],"payload":{"a":"x"},"title":"t"})"
                                    "\n"));
    ASSERT_EQ(rejected.size(), 1U);
    EXPECT_TRUE(rejected[0].starts_with("! 1: unexpected field 'title' next to `payload`"))
        << rejected[0];
    EXPECT_EQ(read_records(file("null", R"({"id":1,"vector":[0.1,2],"payload":null,"title":"t"})")),
              rejected);
    // The fields of a search result and alternative vector names are accepted.
    EXPECT_EQ(read_records(file("answer", R"({"id":1,"version":3,"score":0.5,"embedding":[0.1,2],)"
                                          R"("payload":{"a":"x"}})")),
              Points{kTwoPoints[0]});
}

TEST_F(RecordSourceTest, ReportsAndSkipsMalformedLines) {
    const auto path =
        file("broken", kTwoPoints[0] + "\n{\"id\": 5, \"vec\n{\"id\": 7}\n" + kTwoPoints[1] + "\n");
    const auto records = read_records(path);
    ASSERT_EQ(records.size(), 4U);
    EXPECT_EQ(records[0], kTwoPoints[0]);
    EXPECT_TRUE(records[1].starts_with("! 2: not a valid JSON object")) << records[1];
    EXPECT_TRUE(records[2].starts_with("! 3: no field `vector`")) << records[2];
    EXPECT_EQ(records[3], kTwoPoints[1]);
}

TEST_F(RecordSourceTest, DetectsATruncatedExport) {
    const std::string begin = R"({"export_begin":{"collection":"c","recipe":{"create":{}}}})";
    const auto complete =
        begin + "\n" + kTwoPoints[0] + "\n" + R"({"export_end":{"points":1}})" + "\n";
    EXPECT_EQ(read_records(file("whole", complete)), Points{kTwoPoints[0]});
    const auto truncated = read_records(file("cut", begin + "\n" + kTwoPoints[0] + "\n"));
    EXPECT_NE(truncated.back().find("truncated"), std::string::npos);
    const auto fewer = read_records(
        file("fewer", begin + "\n" + kTwoPoints[0] + "\n" + R"({"export_end":{"points":2}})"));
    EXPECT_NE(fewer.back().find("had 2 points, but the file contains 1"), std::string::npos);
}

TEST_F(RecordSourceTest, ReadsCsvVectorsFromOneOrManyColumns) {
    const Points expected{R"({"id":1,"vector":[0.1,2],"payload":{"zip":"01067","year":2020}})"};
    EXPECT_EQ(read_records(file("one", "id,vector,zip,year\n1,\"[0.1, 2]\",01067,2020\n")),
              expected);
    EXPECT_EQ(
        read_records(file("semicolons", "id;vector;zip;year\r\n;;;\r\n1;\"0,1;2\";01067;2020\r\n")),
        expected);
    InputHints hints;
    hints.vector = "d*";
    EXPECT_EQ(read_records(file("many", "id,d0,d1,zip,year\n1,0.1,2,01067,2020\n"), hints),
              expected);
}

TEST_F(RecordSourceTest, QuotesMarkTextIfOtherCellsAreUnquoted) {
    const std::string head = "id,vector,zip,note\n";
    EXPECT_EQ(
        read_records(file("some", head + "1,\"[0.1, 2]\",\"12345\",\"\"\n2,\"[0.1, 2]\",7,\n")),
        (Points{R"({"id":1,"vector":[0.1,2],"payload":{"zip":"12345","note":""}})",
                R"({"id":2,"vector":[0.1,2],"payload":{"zip":7}})"}));
    // Quotes carry no type information if every cell has them, or if a comma requires them.
    EXPECT_EQ(read_records(file("all", head + "\"1\",\"[0.1, 2]\",\"12345\",\"\"\n")),
              Points{R"({"id":1,"vector":[0.1,2],"payload":{"zip":12345}})"});
    EXPECT_EQ(read_records(file("comma", head + "1,\"[0.1, 2]\",\"3,14\",\n")),
              Points{R"({"id":1,"vector":[0.1,2],"payload":{"zip":3.14}})"});
}

TEST_F(RecordSourceTest, ReportsWhyACsvRowIsInvalid) {
    const auto records = read_records(
        file("rows", "id,vector,n\n1,\"[1,2]\",5\n2,\"[1,x]\",5\n,\"[1,2]\",5\n4,\"[1,2]\"\n"));
    ASSERT_EQ(records.size(), 4U);
    EXPECT_EQ(records[1], "! 3: vector: element 2 of the vector is not a number: 'x'");
    EXPECT_EQ(records[2], "! 4: id: the ID is missing");
    EXPECT_EQ(records[3], "! 5: the row has only 2 cells, but the header has 3");
}

TEST_F(RecordSourceTest, ReadsNumpyArraysWithAndWithoutPayloads) {
    auto bytes = npy_header(2, 2);
    for (const float number : {0.5F, 2.0F, 0.25F, 4.0F})
        bytes.append(reinterpret_cast<const char*>(&number), sizeof number);
    EXPECT_EQ(read_records(file("alone.npy", bytes)),
              (Points{R"({"id":0,"vector":[0.5,2]})", R"({"id":1,"vector":[0.25,4]})"}));
    file("both.jsonl", "{\"a\":1}\n{\"id\":7,\"payload\":{\"a\":2}}\n");
    EXPECT_EQ(read_records(file("both.npy", bytes)),
              (Points{R"({"id":0,"vector":[0.5,2],"payload":{"a":1}})",
                      R"({"id":7,"vector":[0.25,4],"payload":{"a":2}})"}));
    const auto truncated = read_records(file("cut.npy", bytes.substr(0, bytes.size() - 1)));
    EXPECT_NE(truncated.back().find("truncated"), std::string::npos);
}

TEST_F(RecordSourceTest, SkippedRowDoesNotShiftLaterIds) {
    auto bytes = npy_header(3, 2);
    for (const float number :
         {0.5F, 2.0F, std::numeric_limits<float>::quiet_NaN(), 1.0F, 3.0F, 4.0F})
        bytes.append(reinterpret_cast<const char*>(&number), sizeof number);
    file("lines.jsonl", "{\"a\":1}\n{\"a\":2}\n{\"a\":3}\n");
    file("table.csv", "a,b\n1,x\n2,y\n3,z\n");
    const auto lines = read_records(file("lines.npy", bytes));
    ASSERT_EQ(lines.size(), 3U);
    EXPECT_EQ(lines[1], "! 2: element 0 is not finite");
    EXPECT_EQ(lines[2], R"({"id":2,"vector":[3,4],"payload":{"a":3}})");
    const auto table = read_records(file("table.npy", bytes));
    ASSERT_EQ(table.size(), 3U);
    EXPECT_EQ(table[2], R"({"id":2,"vector":[3,4],"payload":{"a":3,"b":"z"}})");
}

TEST_F(RecordSourceTest, ExplainsHowToConvertUnsupportedFormats) {
    EXPECT_NE(read_records(file("a.parquet", "PAR1....")).front().find("read_parquet"),
              std::string::npos);
    EXPECT_NE(read_records(file("a.xlsx", "PK\x03\x04..")).front().find("as CSV"),
              std::string::npos);
    EXPECT_EQ(read_records(file("empty", "")), Points{"!! the file is empty"});
}

TEST(ImportedId, KeepsNumbersAndUuidsAndDerivesOtherIds) {
    EXPECT_EQ(imported_id("17").json, "17");
    EXPECT_FALSE(imported_id("17").derived);
    EXPECT_EQ(imported_id("17.0").json, "17");
    EXPECT_TRUE(imported_id("1.0.0").derived);
    EXPECT_EQ(imported_id("936DA01F-9ABD-4D9D-80C7-02AF85C822A8").json,
              "\"936da01f-9abd-4d9d-80c7-02af85c822a8\"");
    // uuid.uuid5(uuid.NAMESPACE_OID, "SKU-1")
    EXPECT_TRUE(imported_id("SKU-1").derived);
    EXPECT_TRUE(imported_id("007").derived);
    EXPECT_EQ(uuid_v5("SKU-1"), "37be095f-ea2f-500b-a479-fc1bca022e71");
}

}  // namespace
}  // namespace qdrantd::cli
