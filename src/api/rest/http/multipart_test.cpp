// SPDX-License-Identifier: Apache-2.0
#include "api/rest/http/multipart.hpp"

#include <gtest/gtest.h>

namespace qdrantd::rest {
namespace {

struct Outcome {
    std::string file, name;
    Status status;
};

Outcome read(const std::string& body, std::size_t chunk) {
    MultipartReader reader("XyZ", "snapshot");
    Outcome out;
    for (std::size_t at = 0; at < body.size() && out.status.ok(); at += chunk)
        out.status = reader.feed(std::string_view(body).substr(at, chunk), out.file);
    if (out.status.ok()) out.status = reader.finish();
    out.name = reader.file_name();
    return out;
}

const std::string kLeadingParts =
    "--XyZ\r\nContent-Disposition: form-data; name=\"other\"\r\n\r\nnothing\r\n"
    "--XyZ\r\ncontent-type: application/octet-stream\r\n"
    "Content-Disposition: form-data; name=\"snapshot\"; filename=\"a \\\"b.snapshot\"\r\n\r\n";

TEST(MultipartTest, FindsTheFileWithAnyChunkSize) {
    const std::string content = "line\r\n--XyY\r\n--Xy\r\r\n-" + std::string(1000, '\0') + "\r\n";
    const auto body = kLeadingParts + content + "\r\n--XyZ--\r\ntrailer";
    for (std::size_t chunk = 1; chunk < 40; ++chunk) {
        const auto out = read(body, chunk);
        ASSERT_TRUE(out.status.ok()) << describe(out.status.error());
        EXPECT_EQ(out.file, content) << chunk;
        EXPECT_EQ(out.name, "a \"b.snapshot");
    }
}

TEST(MultipartTest, AcceptsEmptyFileAndPreamble) {
    const auto out = read("hello\r\n" + kLeadingParts + "\r\n--XyZ--", 7);
    ASSERT_TRUE(out.status.ok()) << describe(out.status.error());
    EXPECT_EQ(out.file, "");
}

TEST(MultipartTest, EmptyPartMayShareItsCrlfWithTheDelimiter) {
    const std::string body =
        "--XyZ\r\nContent-Disposition: form-data; name=\"snapshot\"\r\n\r\n--XyZ--\r\n";
    for (std::size_t chunk = 1; chunk <= body.size(); ++chunk) {
        const auto out = read(body, chunk);
        EXPECT_TRUE(out.status.ok()) << chunk;
        EXPECT_EQ(out.file, "");
    }
}

TEST(MultipartTest, RejectsTruncatedBodies) {
    const auto body = kLeadingParts + "content\r\n--XyZ--";
    for (std::size_t size = 0; size < body.size(); ++size)
        EXPECT_FALSE(read(body.substr(0, size), 5).status.ok()) << size;
    EXPECT_TRUE(read(body, 5).status.ok());
}

TEST(MultipartTest, RejectsBodyWithoutTheField) {
    const auto out = read(
        "--XyZ\r\nContent-Disposition: form-data; name=\"other\"\r\n\r\nnothing\r\n--XyZ--", 9);
    ASSERT_FALSE(out.status.ok());
    EXPECT_NE(out.status.error().message.find("`snapshot`"), std::string::npos);
}

TEST(MultipartTest, HeadersAreBounded) {
    const auto out = read("--XyZ\r\nx: " + std::string(20'000, 'a'), 100);
    ASSERT_FALSE(out.status.ok());
    EXPECT_NE(out.status.error().message.find("too long"), std::string::npos);
}

TEST(MultipartTest, ReadsTheBoundary) {
    EXPECT_EQ(multipart_boundary("multipart/form-data; boundary=abc"), "abc");
    EXPECT_EQ(multipart_boundary("Multipart/Form-Data; charset=x; Boundary=\"a b\""), "a b");
    EXPECT_FALSE(multipart_boundary("multipart/mixed; boundary=abc"));
    EXPECT_FALSE(multipart_boundary("multipart/form-data"));
    EXPECT_FALSE(multipart_boundary("application/json"));
}

}  // namespace
}  // namespace qdrantd::rest
