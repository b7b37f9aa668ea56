// SPDX-License-Identifier: Apache-2.0
// Points from files of every kind.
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

/// Points, and `! line: message` of records that are wrong. The last may end the file.
std::vector<std::string> read_all(const std::string& path, const InputHints& hints = {}) {
    auto source = open_records(path, hints);
    if (!source.ok()) return {"!! " + source.error().message};
    std::vector<std::string> all;
    for (Record record;;) {
        const auto more = (*source)->next(record);
        if (more.ok() && !*more) return all;
        if (more.ok()) {
            all.push_back(record.json);
            continue;
        }
        const bool alone = more.error().code == ErrorCode::kFormat;
        all.push_back(
            fmt::format("{} {}: {}", alone ? "!" : "!!", record.line, more.error().message));
        if (!alone) return all;
    }
}

using Points = std::vector<std::string>;
const Points kTwo{R"({"id":1,"vector":[0.1,2],"payload":{"a":"x"}})",
                  R"({"id":2,"vector":[0.3,4],"payload":{"a":"y"}})"};

TEST_F(RecordSourceTest, JsonOfEveryShape) {
    const std::string first = R"({"id": 1, "vector": [0.1,2], "a": "x"})";
    const std::string second = R"({"id": 2, "vector": [0.3,4], "a": "y"})";
    EXPECT_EQ(read_all(file("lines", first + "\n\n" + second)), kTwo);
    EXPECT_EQ(read_all(file("windows", first + "\r\n" + second + "\r\n")), kTwo);
    EXPECT_EQ(read_all(file("list", "[" + first + ",\n" + second + "]\n")), kTwo);
    EXPECT_EQ(
        read_all(file("pretty", "{\n\"id\": 1,\n\"vector\": [0.1,2],\n\"a\": \"x\"}\n" + second)),
        kTwo);
    EXPECT_EQ(read_all(file("api", kTwo[0] + "\n" + kTwo[1] + "\n")), kTwo);
}

TEST_F(RecordSourceTest, WhatStandsBesideAPayloadIsNotDroppedInSilence) {
    const auto one =
        read_all(file("beside", R"({"id":1,"vector":[0.1,2],"payload":{"a":"x"},"title":"t"})"
                                "\n"));
    ASSERT_EQ(one.size(), 1U);
    EXPECT_TRUE(one[0].starts_with("! 1: the field 'title' stands beside `payload`")) << one[0];
    EXPECT_EQ(read_all(file("null", R"({"id":1,"vector":[0.1,2],"payload":null,"title":"t"})")),
              one);
    // Of an answer to a search, and of other names for vectors.
    EXPECT_EQ(read_all(file("answer", R"({"id":1,"version":3,"score":0.5,"embedding":[0.1,2],)"
                                      R"("payload":{"a":"x"}})")),
              Points{kTwo[0]});
}

TEST_F(RecordSourceTest, BrokenLinesAreToldOfAndLeftBehind) {
    const auto path =
        file("broken", kTwo[0] + "\n{\"id\": 5, \"vec\n{\"id\": 7}\n" + kTwo[1] + "\n");
    const auto all = read_all(path);
    ASSERT_EQ(all.size(), 4U);
    EXPECT_EQ(all[0], kTwo[0]);
    EXPECT_TRUE(all[1].starts_with("! 2: no JSON object")) << all[1];
    EXPECT_TRUE(all[2].starts_with("! 3: no field `vector`")) << all[2];
    EXPECT_EQ(all[3], kTwo[1]);
}

TEST_F(RecordSourceTest, AnExportThatWasCutOffIsNotTakenForAWholeOne) {
    const std::string begin = R"({"export_begin":{"collection":"c","recipe":{"create":{}}}})";
    const auto whole = begin + "\n" + kTwo[0] + "\n" + R"({"export_end":{"points":1}})" + "\n";
    EXPECT_EQ(read_all(file("whole", whole)), Points{kTwo[0]});
    const auto cut = read_all(file("cut", begin + "\n" + kTwo[0] + "\n"));
    EXPECT_NE(cut.back().find("cut off"), std::string::npos);
    const auto fewer =
        read_all(file("fewer", begin + "\n" + kTwo[0] + "\n" + R"({"export_end":{"points":2}})"));
    EXPECT_NE(fewer.back().find("had 2 points, and 1 are here"), std::string::npos);
}

TEST_F(RecordSourceTest, TablesWithVectorsInOneColumnOrMany) {
    const Points wanted{R"({"id":1,"vector":[0.1,2],"payload":{"zip":"01067","year":2020}})"};
    EXPECT_EQ(read_all(file("one", "id,vector,zip,year\n1,\"[0.1, 2]\",01067,2020\n")), wanted);
    EXPECT_EQ(
        read_all(file("semicolons", "id;vector;zip;year\r\n;;;\r\n1;\"0,1;2\";01067;2020\r\n")),
        wanted);
    InputHints hints;
    hints.vector = "d*";
    EXPECT_EQ(read_all(file("many", "id,d0,d1,zip,year\n1,0.1,2,01067,2020\n"), hints), wanted);
}

TEST_F(RecordSourceTest, QuotesSayTextWhereOtherCellsHaveNone) {
    const std::string head = "id,vector,zip,note\n";
    EXPECT_EQ(read_all(file("some", head + "1,\"[0.1, 2]\",\"12345\",\"\"\n2,\"[0.1, 2]\",7,\n")),
              (Points{R"({"id":1,"vector":[0.1,2],"payload":{"zip":"12345","note":""}})",
                      R"({"id":2,"vector":[0.1,2],"payload":{"zip":7}})"}));
    // A program that puts all into quotes says nothing by them, nor do those around a comma.
    EXPECT_EQ(read_all(file("all", head + "\"1\",\"[0.1, 2]\",\"12345\",\"\"\n")),
              Points{R"({"id":1,"vector":[0.1,2],"payload":{"zip":12345}})"});
    EXPECT_EQ(read_all(file("comma", head + "1,\"[0.1, 2]\",\"3,14\",\n")),
              Points{R"({"id":1,"vector":[0.1,2],"payload":{"zip":3.14}})"});
}

TEST_F(RecordSourceTest, RowsNameTheirFaults) {
    const auto all = read_all(
        file("rows", "id,vector,n\n1,\"[1,2]\",5\n2,\"[1,x]\",5\n,\"[1,2]\",5\n4,\"[1,2]\"\n"));
    ASSERT_EQ(all.size(), 4U);
    EXPECT_EQ(all[1], "! 3: vector: number 2 of the vector is 'x'");
    EXPECT_EQ(all[2], "! 4: id: the id is missing");
    EXPECT_EQ(all[3], "! 5: the row has only 2 cells, and the header 3");
}

TEST_F(RecordSourceTest, ArraysWithAndWithoutPayloads) {
    auto bytes = npy_header(2, 2);
    for (const float number : {0.5F, 2.0F, 0.25F, 4.0F})
        bytes.append(reinterpret_cast<const char*>(&number), sizeof number);
    EXPECT_EQ(read_all(file("alone.npy", bytes)),
              (Points{R"({"id":0,"vector":[0.5,2]})", R"({"id":1,"vector":[0.25,4]})"}));
    file("both.jsonl", "{\"a\":1}\n{\"id\":7,\"payload\":{\"a\":2}}\n");
    EXPECT_EQ(read_all(file("both.npy", bytes)),
              (Points{R"({"id":0,"vector":[0.5,2],"payload":{"a":1}})",
                      R"({"id":7,"vector":[0.25,4],"payload":{"a":2}})"}));
    const auto cut = read_all(file("cut.npy", bytes.substr(0, bytes.size() - 1)));
    EXPECT_NE(cut.back().find("cut off"), std::string::npos);
}

TEST_F(RecordSourceTest, ARowThatIsLeftOutKeepsItsNumber) {
    auto bytes = npy_header(3, 2);
    for (const float number :
         {0.5F, 2.0F, std::numeric_limits<float>::quiet_NaN(), 1.0F, 3.0F, 4.0F})
        bytes.append(reinterpret_cast<const char*>(&number), sizeof number);
    file("lines.jsonl", "{\"a\":1}\n{\"a\":2}\n{\"a\":3}\n");
    file("table.csv", "a,b\n1,x\n2,y\n3,z\n");
    const auto lines = read_all(file("lines.npy", bytes));
    ASSERT_EQ(lines.size(), 3U);
    EXPECT_EQ(lines[1], "! 2: element 0 is not finite");
    EXPECT_EQ(lines[2], R"({"id":2,"vector":[3,4],"payload":{"a":3}})");
    const auto table = read_all(file("table.npy", bytes));
    ASSERT_EQ(table.size(), 3U);
    EXPECT_EQ(table[2], R"({"id":2,"vector":[3,4],"payload":{"a":3,"b":"z"}})");
}

TEST_F(RecordSourceTest, OtherFormatsSayWhatToDo) {
    EXPECT_NE(read_all(file("a.parquet", "PAR1....")).front().find("read_parquet"),
              std::string::npos);
    EXPECT_NE(read_all(file("a.xlsx", "PK\x03\x04..")).front().find("as CSV"), std::string::npos);
    EXPECT_EQ(read_all(file("empty", "")), Points{"!! the file is empty"});
}

TEST(ImportedId, IdsAreNumbersUuidsOrMadeOfText) {
    EXPECT_EQ(imported_id("17").json, "17");
    EXPECT_FALSE(imported_id("17").made);
    EXPECT_EQ(imported_id("17.0").json, "17");
    EXPECT_TRUE(imported_id("1.0.0").made);
    EXPECT_EQ(imported_id("936DA01F-9ABD-4D9D-80C7-02AF85C822A8").json,
              "\"936da01f-9abd-4d9d-80c7-02af85c822a8\"");
    // uuid.uuid5(uuid.NAMESPACE_OID, "SKU-1")
    EXPECT_TRUE(imported_id("SKU-1").made);
    EXPECT_TRUE(imported_id("007").made);
    EXPECT_EQ(uuid_v5("SKU-1"), "37be095f-ea2f-500b-a479-fc1bca022e71");
}

}  // namespace
}  // namespace qdrantd::cli
