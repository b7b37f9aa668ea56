// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>
#include <gtest/gtest.h>

#include "cluster/transfer/s3/s3_address.hpp"
#include "cluster/transfer/s3/s3_credentials.hpp"
#include "cluster/transfer/s3/s3_responses.hpp"
#include "cluster/transfer/s3/s3_retry.hpp"

namespace qdrantd::cluster {
namespace {

std::map<std::string, std::uint64_t> listed_sizes(const S3ListPage& page) {
    std::map<std::string, std::uint64_t> sizes;
    for (const auto& [key, object] : page.objects)
        sizes.emplace(key, object.bytes);
    return sizes;
}

TEST(S3Xml, ParsesListsAndErrors) {
    const std::string xml =
        "<?xml "
        "version=\"1.0\"?><ListBucketResult><IsTruncated>true</IsTruncated><Contents><Key>a&amp;b/c"
        "</Key><Size>12</Size></Contents><Contents><Key>d</Key><Size>0</Size></Contents>"
        "<NextContinuationToken>x+/=</NextContinuationToken></ListBucketResult>";
    const auto page = parse_s3_list(xml, "");
    ASSERT_TRUE(page.ok());
    EXPECT_EQ(listed_sizes(*page), (std::map<std::string, std::uint64_t>{{"a&b/c", 12}, {"d", 0}}));
    EXPECT_EQ(page->next, "x+/=");
    EXPECT_FALSE(parse_s3_list(xml, "a&b/").ok()) << "a key lies outside the prefix";
    EXPECT_FALSE(parse_s3_list("<html>", "").ok());
    const auto error = parse_s3_error(
        "<Error><Code>Denied</Code><Message>no</Message><AWSAccessKeyId>K"
        "</AWSAccessKeyId></Error>");
    EXPECT_EQ(error.code + error.message, "Deniedno");
    EXPECT_EQ(percent_encoded("a b/c+~", true), "a%20b/c%2B~");
    EXPECT_EQ(percent_encoded("a/b", false), "a%2Fb");
}

TEST(S3Xml, ListingHasModificationTimesAndOmitsCommonPrefixes) {
    const auto page = parse_s3_list(
        "<IsTruncated>false</IsTruncated><Contents><Key>a</Key><Size>1</Size>"
        "<LastModified>1970-01-02T00:00:05.000Z</LastModified></Contents>"
        "<CommonPrefixes><Prefix>b/</Prefix></CommonPrefixes>",
        "");
    ASSERT_TRUE(page.ok());
    ASSERT_EQ(page->objects.size(), 1U);
    EXPECT_EQ(page->objects.at("a").modified_sec, 86'405);
}

TEST(S3Xml, DecodesCharacterReferences) {
    EXPECT_EQ(xml_text("<K>o&#39;b&#x22;&#233;&#x20AC;&#x1F600;&amp;#39;</K>", "K"),
              "o'b\"\u00E9\u20AC\U0001F600&#39;");
    const std::string malformed = "&#;&#x;&#xD800;&#1114112;&#-1;&nbsp;&#39&";
    EXPECT_EQ(xml_text("<K>" + malformed + "</K>", "K"), malformed);
}

TEST(S3Xml, ListingOmitsArchivedObjectsUnlessTheyAreRestored) {
    const auto entry = [](const char* key, const char* storage_class, const char* restore = "") {
        return fmt::format(
            "<Contents><Key>{}</Key><Size>1</Size><StorageClass>{}</StorageClass>"
            "<RestoreStatus>{}</RestoreStatus></Contents>",
            key, storage_class, restore);
    };
    const auto page = parse_s3_list(
        "<IsTruncated>false</IsTruncated>" + entry("a", "STANDARD") + entry("b", "GLACIER_IR") +
            entry("c", "GLACIER") +
            entry("d", "DEEP_ARCHIVE", "<IsRestoreInProgress>true</IsRestoreInProgress>") +
            entry("e", "GLACIER", "<RestoreExpiryDate>2030-01-01T00:00:00Z</RestoreExpiryDate>"),
        "");
    ASSERT_TRUE(page.ok());
    EXPECT_EQ(listed_sizes(*page),
              (std::map<std::string, std::uint64_t>{{"a", 1}, {"b", 1}, {"e", 1}}));
    EXPECT_EQ(page->archived, 2U);
}

TEST(S3Address, FollowsThePartitionAndTheAddressingStyle) {
    S3Target target;
    target.bucket = "b";
    EXPECT_EQ(s3_bucket_url(target), "https://s3.us-east-1.amazonaws.com/b/");
    target.region = "cn-north-1";
    EXPECT_EQ(s3_bucket_url(target), "https://s3.cn-north-1.amazonaws.com.cn/b/");
    target.region = "eusc-de-east-1";
    target.addressing = S3Addressing::kVirtual;
    EXPECT_EQ(s3_bucket_url(target), "https://b.s3.eusc-de-east-1.amazonaws.eu/");
    target.endpoint = "http://store.test:9000/";
    EXPECT_EQ(s3_bucket_url(target), "http://b.store.test:9000/");
}

TEST(S3Address, NormalizesThePrefix) {
    for (const auto* prefix : {"", "/", ".", "./"})
        EXPECT_EQ(s3_key_prefix(prefix), "") << prefix;
    for (const auto* prefix : {"a/.b", "//a/.b/", "./a/././.b/."})
        EXPECT_EQ(s3_key_prefix(prefix), "a/.b/") << prefix;
}

TEST(S3Retry, ClassifiesByStatusAndErrorCode) {
    for (const long status : {408, 429, 500, 502, 503})
        EXPECT_EQ(classify_s3_response(status, ""), S3Outcome::kTransient) << status;
    for (const long status : {400, 403, 404, 501, 507})
        EXPECT_EQ(classify_s3_response(status, "Other"), S3Outcome::kFinal) << status;
    EXPECT_EQ(classify_s3_response(400, "RequestTimeout"), S3Outcome::kTransient);
    EXPECT_EQ(classify_s3_response(409, "OperationAborted"), S3Outcome::kTransient);
    EXPECT_EQ(classify_s3_response(400, "ExpiredToken"), S3Outcome::kCredentialsExpired);
}

TEST(S3Retry, BacksOffWithJitterUntilTheBudgetIsSpent) {
    using std::chrono::seconds;
    const auto total = [](bool healthy, S3Outcome outcome) {
        S3Backoff backoff(seconds(120), healthy, 1);
        Duration elapsed{};
        int attempts = 1;
        for (; const auto pause = backoff.next_pause(outcome, elapsed, {}); ++attempts)
            elapsed += *pause;
        EXPECT_LT(attempts, 32);
        return elapsed;
    };
    EXPECT_EQ(total(true, S3Outcome::kTransient), seconds(120));
    EXPECT_EQ(total(true, S3Outcome::kUnreachable), seconds(120));
    EXPECT_EQ(total(false, S3Outcome::kTransient), seconds(30));
    EXPECT_EQ(total(false, S3Outcome::kUnreachable), seconds(6));
    EXPECT_EQ(total(true, S3Outcome::kCredentialsExpired), seconds(0));

    const auto first_pause = [](std::uint64_t seed, Duration retry_after) {
        return S3Backoff(seconds(120), true, seed)
            .next_pause(S3Outcome::kTransient, {}, retry_after);
    };
    EXPECT_NE(first_pause(1, {}), first_pause(2, {}));
    EXPECT_EQ(first_pause(1, seconds(17)), seconds(17));
    EXPECT_EQ(first_pause(1, seconds(1000)), seconds(120));
}

TEST(S3CredentialsFile, ReadsOnlyTheNamedProfile) {
    const auto* text =
        "[default]\naws_access_key_id=a\naws_secret_access_key=s\n# aws_session_token=old\n\n"
        "[ backups ]\r\naws_access_key_id = b\r\naws_secret_access_key = t\r\naws_session_token = "
        "x==\r\n"
        "[partial]\naws_access_key_id=c";
    EXPECT_EQ(parse_aws_profile(text, "default"), (S3Credentials{"a", "s", ""}));
    EXPECT_EQ(parse_aws_profile(text, "backups"), (S3Credentials{"b", "t", "x=="}));
    EXPECT_FALSE(parse_aws_profile(text, "partial"));
    EXPECT_FALSE(parse_aws_profile(text, "absent"));
}

TEST(S3TemporaryCredentials, RefreshesHalfwayAndSurvivesAnStsOutageUntilExpiry) {
    using std::chrono::minutes;
    S3Target target;
    target.web_identity.token_file = "token";
    ManualClock clock;
    int calls = 0;
    bool down = false;
    const auto assume_role = [&]() -> Result<std::string> {
        ++calls;
        if (down) return Error{ErrorCode::kUnavailable, "down"};
        return fmt::format(
            "<AccessKeyId>key{}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"
            "<Expiration>1970-01-01T01:00:00Z</Expiration>",
            calls);
    };
    S3CredentialsProvider provider(target, assume_role, clock);
    const auto key_after = [&](Duration time) {
        clock.advance(time);
        const auto credentials = provider.current();
        return credentials.ok() ? credentials->access_key : credentials.error().message;
    };
    EXPECT_EQ(key_after({}), "key1");
    EXPECT_EQ(key_after(minutes(29)), "key1");
    EXPECT_EQ(key_after(minutes(2)), "key2");
    provider.invalidate();
    EXPECT_EQ(key_after({}), "key3");
    down = true;
    EXPECT_EQ(key_after(minutes(20)), "key3");
    EXPECT_EQ(key_after({}), "key3");
    EXPECT_EQ(calls, 4) << "a failed refresh is not repeated for every request";
    EXPECT_EQ(key_after(minutes(10)), "down");
}

}  // namespace
}  // namespace qdrantd::cluster
