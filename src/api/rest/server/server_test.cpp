// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/api/rest/server.hpp>

#include <future>

#include <gtest/gtest.h>

#include "api/rest/server/decode_pool.hpp"
#include "api/rest/testing/fake_services.hpp"
#include "api/rest/testing/raw_client.hpp"

namespace qdrantd::rest {
namespace {

class ServerTest : public testing::Test {
  protected:
    void start(Options options = {}) {
        options.host = "127.0.0.1";
        options.port = 0;
        server_.emplace(std::move(options), points_, queries_, collections_, cluster_);
        const auto started = server_->start();
        ASSERT_TRUE(started.ok()) << started.error().message;
    }
    RawClient client() { return RawClient(server_->port()); }

    FakePoints points_;
    FakeQueries queries_;
    FakeCollections collections_;
    FakeCluster cluster_;
    std::optional<Server> server_;
};

TEST_F(ServerTest, ReportsVersionAndHealth) {
    start();
    auto c = client();
    const auto root = c.request("GET", "/");
    EXPECT_EQ(root.status, 200);
    EXPECT_EQ(root.body, R"({"title":"qdrant - vector search engine","version":"1.20.3"})");
    EXPECT_EQ(c.request("GET", "/healthz").body, "healthz check passed");
    EXPECT_EQ(c.request("GET", "/livez").body, "healthz check passed");
    EXPECT_EQ(c.request("GET", "/readyz").body, "all shards are ready");
    cluster_.is_ready = false;
    const auto starting = c.request("GET", "/readyz");
    EXPECT_EQ(starting.status, 503);
    EXPECT_EQ(starting.body, "some shards are not ready");
    EXPECT_NE(c.request("GET", "/metrics").body.find("# TYPE app_info gauge"), std::string::npos);
    EXPECT_NE(c.request("GET", "/cluster").body.find(R"("result":{"status":"disabled"})"),
              std::string::npos);
}

TEST_F(ServerTest, ReturnsEmpty404ForUnknownPathsAndMethods) {
    start();
    auto c = client();
    for (const auto* method : {"GET", "POST", "HEAD", "OPTIONS", "DELETE"}) {
        const auto response = c.request(method, "/no/such/path");
        EXPECT_EQ(response.status, 404) << method;
        EXPECT_EQ(response.body, "") << method;
    }
    EXPECT_EQ(c.request("PATCH", "/collections").status, 404);
    EXPECT_EQ(c.request("HEAD", "/collections").status, 404);
    EXPECT_EQ(c.request("POST", "/unknown", R"({"a":1})").status, 404);
    // The connection is still usable.
    EXPECT_EQ(c.request("GET", "/").status, 200);
}

TEST_F(ServerTest, PassesSearchesToTheQueryService) {
    queries_.hits = {{model::PointId(7), 3, 0.9F, R"({"a":1})", std::nullopt, std::nullopt}};
    start();
    auto c = client();
    const auto response = c.request("POST", "/collections/things/points/query",
                                    R"({"query":[0.1,0.2],"limit":3,"with_payload":true})");
    EXPECT_EQ(response.status, 200);
    EXPECT_TRUE(response.body.starts_with(
        R"({"result":{"points":[{"id":7,"version":3,"score":0.9,"payload":{"a":1}}]},"status":"ok","time":)"))
        << response.body;
    EXPECT_EQ(queries_.collection, "things");
    ASSERT_EQ(queries_.queries.size(), 1U);
    EXPECT_EQ(queries_.queries[0].root.limit, 3U);
    const auto search = c.request("POST", "/collections/things/points/search",
                                  R"({"vector":{"name":"v","vector":[1,2]},"top":2})");
    EXPECT_TRUE(search.body.starts_with(R"({"result":[{"id":7,)")) << search.body;
    EXPECT_EQ(queries_.queries[0].root.using_vector, "v");
    const auto batch =
        c.request("POST", "/collections/things/points/query/batch", R"({"searches":[{},{}]})");
    EXPECT_TRUE(batch.body.starts_with(R"({"result":[{"points":[)")) << batch.body;
    EXPECT_EQ(queries_.queries.size(), 2U);
    EXPECT_TRUE(c.request("POST", "/collections/things/points/search/batch", R"({"searches":[]})")
                    .body.starts_with(R"({"result":[],)"));
}

TEST_F(ServerTest, ServesLegacySearchEndpoints) {
    queries_.hits = {{model::PointId(7), 3, 0.9F, std::nullopt, std::nullopt, std::nullopt}};
    start();
    auto c = client();
    const auto post = [&](const std::string& tail, const std::string& body) {
        return c.request("POST", "/collections/c/points/" + tail, body).body;
    };
    const auto* recommend = R"({"positive":[1],"limit":1,"shard_key":"a"})";
    EXPECT_TRUE(post("recommend", recommend).starts_with(R"({"result":[{"id":7,)"));
    EXPECT_EQ(queries_.context.keys.at(0), (model::ShardKeySelector{{"a"}}));
    EXPECT_TRUE(
        post("discover", R"({"target":1,"limit":1})").starts_with(R"({"result":[{"id":7,)"));
    const auto batch = fmt::format(R"({{"searches":[{}]}})", recommend);
    EXPECT_TRUE(post("recommend/batch", batch).starts_with(R"({"result":[[{"id":7,)"));
    EXPECT_TRUE(post("discover/batch", R"({"searches":[{"target":1,"limit":1}]})")
                    .starts_with(R"({"result":[[{"id":7,)"));
}

TEST_F(ServerTest, ServesGroupsMatricesAndFacets) {
    auto& group = queries_.point_groups.emplace_back();
    group.id = "x";
    group.hits.push_back({model::PointId(7), 3, 0.9F, std::nullopt, std::nullopt, std::nullopt});
    queries_.distances = {{model::PointId(3), model::PointId(4)}, {{0, 1, 0.5F}}};
    queries_.values = {{"x", 2}};
    start();
    auto c = client();
    const auto post = [&](const std::string& tail, const std::string& body) {
        return c.request("POST", "/collections/c" + tail, body).body;
    };
    constexpr std::string_view kGroups =
        R"({"result":{"groups":[{"hits":[{"id":7,"version":3,"score":0.9}],"id":"x"}]},)";
    EXPECT_TRUE(post("/points/query/groups", R"({"group_by":"a"})").starts_with(kGroups));
    EXPECT_EQ(queries_.grouped.group_by.to_string(), "a");
    const auto* rest = R"("group_by":"a","limit":1,"group_size":1})";
    EXPECT_TRUE(post("/points/search/groups", fmt::format(R"({{"vector":[1],{})", rest))
                    .starts_with(kGroups));
    EXPECT_TRUE(post("/points/recommend/groups", fmt::format(R"({{"positive":[1],{})", rest))
                    .starts_with(kGroups));
    EXPECT_TRUE(post("/points/search/matrix/pairs", "{}")
                    .starts_with(R"({"result":{"pairs":[{"a":3,"b":4,"score":0.5}]},)"));
    EXPECT_TRUE(
        post("/points/search/matrix/offsets", R"({"sample":5})")
            .starts_with(
                R"({"result":{"offsets_row":[0],"offsets_col":[1],"scores":[0.5],"ids":[3,4]},)"));
    EXPECT_EQ(queries_.measured.sample, 5U);
    EXPECT_TRUE(post("/facet", R"({"key":"a"})")
                    .starts_with(R"({"result":{"hits":[{"value":"x","count":2}]},)"));
    queries_.failure = Error{ErrorCode::kBadInput, "no such index"};
    EXPECT_EQ(c.request("POST", "/collections/c/facet", R"({"key":"a"})").status, 400);
}

TEST_F(ServerTest, ForwardsInferenceKeysAndReportsUsage) {
    start();
    auto c = client();
    const auto post = [&](std::string_view headers) {
        return c.request("POST", "/collections/c/points/query", "{}", headers);
    };
    queries_.tokens = {{"a", 5}, {"b", 7}};
    const auto response = post("OpenAI-API-Key: one\r\napi-key: own\r\nx-other: no\r\n");
    EXPECT_NE(response.body.find(R"({"models":{"a":{"tokens":5},"b":{"tokens":7}}})"),
              std::string::npos)
        << response.body;
    const auto& headers = queries_.context.models->headers;
    ASSERT_EQ(headers.size(), 1U);
    EXPECT_TRUE(headers[0].first == "OpenAI-API-Key" && headers[0].second == "one");
    queries_.tokens.clear();
    EXPECT_EQ(post("").body.find("usage"), std::string::npos);
}

TEST_F(ServerTest, ReadConsistencyDisallowsStaleReads) {
    start();
    auto c = client();
    const auto stale_allowed = [&](const std::string& query) {
        points_.read_context = {};
        EXPECT_EQ(c.request("POST", "/collections/c/points/count" + query, "{}").status, 200)
            << query;
        return points_.read_context.stale_allowed;
    };
    for (const auto* query : {"", "?consistency=", "?consistency=1"})
        EXPECT_TRUE(stale_allowed(query)) << query;
    for (const auto* word : {"majority", "quorum", "all", "2"})
        EXPECT_FALSE(stale_allowed(fmt::format("?consistency={}", word))) << word;
    EXPECT_EQ(c.request("POST", "/collections/c/points/count?consistency=0", "{}").status, 400);
    EXPECT_EQ(c.request("POST", "/collections/c/points/count?consistency=most", "{}").status, 400);
    EXPECT_EQ(points_.read_context.affinity, "");
    c.request("POST", "/collections/c/points/count", "{}",
              "X-Qdrant-Route-Affinity: session 7\r\n");
    EXPECT_EQ(points_.read_context.affinity, "session 7");
}

TEST_F(ServerTest, UpsertsAndReadsBack) {
    points_.records = {{model::PointId(1), R"({"k":"v"})", std::nullopt, std::nullopt}};
    start();
    auto c = client();
    const auto upsert = c.request("PUT", "/collections/c%20d/points?wait=true",
                                  R"({"points":[{"id":1,"vector":[0.5,1],"payload":{"k": "v"}}]})");
    EXPECT_TRUE(upsert.body.starts_with(R"({"result":{"operation_id":1,"status":"completed"})"))
        << upsert.body;
    EXPECT_EQ(points_.collection, "c d");
    EXPECT_TRUE(points_.write_context.wait);
    const auto& operation = std::get<model::UpsertPoints>(points_.operations.at(0));
    EXPECT_EQ(operation.points.at(0).payload.json(), R"({"k":"v"})");
    const auto single = c.request("GET", "/collections/c/points/1");
    EXPECT_TRUE(single.body.starts_with(R"({"result":{"id":1,"payload":{"k":"v"}},)"))
        << single.body;
    points_.records.clear();
    const auto missing = c.request("GET", "/collections/c/points/8");
    EXPECT_EQ(missing.status, 404);
    EXPECT_NE(missing.body.find("Not found: Point with id 8 does not exists!"), std::string::npos);
    EXPECT_EQ(c.request("GET", "/collections/c/points/8?timeout=0").status, 400);
    EXPECT_EQ(c.request("GET", "/collections/c/points/8?timeout=3").status, 404);
    const auto malformed = c.request("GET", "/collections/c/points/x");
    EXPECT_EQ(malformed.status, 400);
    EXPECT_NE(malformed.body.find(R"(Wrong input: Can not recognize \"x\" as point id)"),
              std::string::npos);
    points_.points = 42;
    EXPECT_TRUE(c.request("POST", "/collections/c/points/count", "{}")
                    .body.starts_with(R"({"result":{"count":42},)"));
}

TEST_F(ServerTest, MapsEveryErrorClass) {
    start();
    auto c = client();
    const auto post = [&](ErrorCode code, std::string message) {
        points_.failure = Error{code, std::move(message)};
        return c.request("POST", "/collections/c/points/count", "{}");
    };
    auto response = post(ErrorCode::kNotFound, "Collection `c` doesn't exist!");
    EXPECT_EQ(response.status, 404);
    EXPECT_TRUE(response.body.starts_with(
        R"({"status":{"error":"Not found: Collection `c` doesn't exist!"},"time":)"))
        << response.body;
    EXPECT_EQ(post(ErrorCode::kBadInput, "x").status, 400);
    EXPECT_EQ(post(ErrorCode::kAlreadyExists, "x").status, 409);
    EXPECT_EQ(post(ErrorCode::kTimeout, "x").status, 408);
    EXPECT_EQ(post(ErrorCode::kUnavailable, "x").status, 503);
    EXPECT_EQ(post(ErrorCode::kInsufficientStorage, "x").status, 507);
    EXPECT_EQ(post(ErrorCode::kUnsupported, "x").status, 501);
    EXPECT_EQ(post(ErrorCode::kInternal, "x").status, 500);
    EXPECT_EQ(post(ErrorCode::kPreconditionFailed, "x").status, 500);
    EXPECT_NE(post(ErrorCode::kPreconditionFailed, "x").body.find(R"("Pre-condition failure: x")"),
              std::string::npos);
    response = post(ErrorCode::kValidation, "limit: value 0 invalid");
    EXPECT_EQ(response.status, 422);
    EXPECT_NE(response.body.find("Validation error in JSON body: [limit: value 0 invalid]"),
              std::string::npos);
    const auto text_for = [&](ErrorCode code, ErrorReason reason) {
        points_.failure = make_error(code, reason, "x");
        return c.request("POST", "/collections/c/points/count", "{}").body;
    };
    EXPECT_NE(text_for(ErrorCode::kValidation, ErrorReason::kPathParameter)
                  .find("Validation error in path parameters: [x]"),
              std::string::npos);
    EXPECT_NE(text_for(ErrorCode::kFormat, ErrorReason::kNone).find("Format error in JSON body: x"),
              std::string::npos);
    EXPECT_NE(text_for(ErrorCode::kFormat, ErrorReason::kPreformatted).find(R"("error":"x")"),
              std::string::npos);
    points_.failure = Error{ErrorCode::kRateLimited, "slow down", 7};
    response = c.request("POST", "/collections/c/points/count", "{}");
    EXPECT_EQ(response.status, 429);
    EXPECT_NE(response.head.find("retry-after: 7\r\n"), std::string::npos);
}

TEST_F(ServerTest, RedactsDirectoriesInErrors) {
    start();
    auto c = client();
    const auto error_text = [&](ErrorCode code, std::string message) {
        points_.failure = Error{code, std::move(message)};
        auto body = c.request("POST", "/collections/c/points/count", "{}").body;
        const auto begin = body.find(R"(error":")") + 8;
        return body.substr(begin, body.find('"', begin) - begin);
    };
    EXPECT_EQ(error_text(ErrorCode::kIo,
                         "IO error: While open a file for appending: "
                         "./storage/collections/3/0/store/MANIFEST-000005: Too many open files"),
              "Service internal error: IO error: While open a file for appending: "
              "MANIFEST-000005: Too many open files");
    EXPECT_EQ(error_text(ErrorCode::kUnavailable, "open /data/q/3: Too many open files"),
              "Shard temporarily unavailable: open 3: Too many open files");
    EXPECT_EQ(error_text(ErrorCode::kInsufficientStorage, "write data/q/: No space left on device"),
              "Insufficient storage: write q/: No space left on device");
    EXPECT_EQ(error_text(ErrorCode::kInternal, "shard 1 has failed: damaged: '/a b/c/d', block 3"),
              "Service internal error: shard 1 has failed: damaged: 'a d', block 3");
    EXPECT_EQ(error_text(ErrorCode::kUnavailable, "peer http://10.0.0.1:6335/ is away"),
              "Shard temporarily unavailable: peer http://10.0.0.1:6335/ is away");
    EXPECT_EQ(error_text(ErrorCode::kBadRequest, "no key a/b"), "Bad request: no key a/b");
}

TEST_F(ServerTest, ReportsLocationOfInvalidInput) {
    start();
    auto c = client();
    const auto count = [&](std::string_view body, std::string_view query = "") {
        return c.request("POST", "/collections/c/points/count" + std::string(query), body);
    };
    auto response = count("{\n \"exact\": tru }");
    EXPECT_EQ(response.status, 400);
    EXPECT_NE(response.body.find("Format error in JSON body: expected ident at line 2 column 14"),
              std::string::npos)
        << response.body;
    EXPECT_NE(response.body.find(R"("time":0.0})"), std::string::npos);
    response = c.request("POST", "/collections/c/points/scroll", R"({"limit":0})");
    EXPECT_EQ(response.status, 422);
    EXPECT_NE(response.body.find("Validation error in JSON body: [scroll_request.limit: value 0 "
                                 "invalid, must be 1 or larger]"),
              std::string::npos)
        << response.body;
    response = count("{}", "?timeout=0");
    EXPECT_EQ(response.status, 400);
    EXPECT_NE(response.body.find("Deserialize error in query parameters: "), std::string::npos);
    EXPECT_EQ(c.request("DELETE", "/collections/c?timeout=0").status, 422);
    EXPECT_EQ(c.request("PUT", "/collections/c/points?ordering=best", R"({"points":[]})").status,
              400);
    EXPECT_EQ(c.request("GET", "/collections/%ff/exists").status, 400);
    EXPECT_EQ(c.request("GET", "/collections/a%2Fb/exists").status, 422);
    response = c.request("GET", "/collections/c/shards/0/snapshot");
    EXPECT_EQ(response.status, 501);
    EXPECT_NE(response.body.find("/collections/{collection_name}/shards/{shard_id}/snapshot"),
              std::string::npos);
    EXPECT_EQ(count("").status, 400);
}

TEST_F(ServerTest, PrefersLiteralRoutesAndFallsBackToNames) {
    start();
    auto c = client();
    EXPECT_EQ(
        c.request("POST", "/collections/aliases",
                  R"({"actions":[{"create_alias":{"collection_name":"a","alias_name":"b"}}]})")
            .status,
        200);
    EXPECT_EQ(std::get<cluster::CreateAlias>(collections_.actions.at(0)).alias_name, "b");
    EXPECT_EQ(c.request("GET", "/collections/aliases").status, 200);
    EXPECT_EQ(collections_.name, "aliases");
    EXPECT_EQ(c.request("GET", "//collections//named//exists/").status, 200);
    EXPECT_EQ(collections_.name, "named");
    EXPECT_EQ(c.request("DELETE", "/collections/c/index/a.b%5B%5D").status, 200);
    EXPECT_EQ(collections_.path->to_string(), "a.b[]");
}

/// Returns an upsert whose payload pads it with one-digit numbers to about `bytes`.
std::string points_body(std::size_t bytes) {
    std::string body = R"({"points":[{"id":1,"vector":[1],"payload":{"a":[1)";
    while (body.size() < bytes)
        body += ",1";
    return body + "]}}]}";
}

TEST_F(ServerTest, LargeBodiesDoNotDelaySmallRequests) {
    std::promise<void> entered;
    std::promise<void> leave;
    points_.on_update = [&] {
        entered.set_value();
        leave.get_future().wait();
    };
    Options options;
    options.threads = 1;
    start(options);
    auto large = client();
    auto response = std::async(std::launch::async, [&] {
        return large.request("PUT", "/collections/c/points?wait=true", points_body(400'000)).status;
    });
    ASSERT_EQ(entered.get_future().wait_for(std::chrono::seconds(20)), std::future_status::ready);
    auto small =
        std::async(std::launch::async, [&] { return client().request("GET", "/").status; });
    const bool completed = small.wait_for(std::chrono::seconds(20)) == std::future_status::ready;
    leave.set_value();
    EXPECT_TRUE(completed);
    EXPECT_EQ(small.get(), 200);
    EXPECT_EQ(response.get(), 200);
}

TEST_F(ServerTest, LimitsMemoryOfRequestsInProgress) {
    Options options;
    options.max_decoded_bytes = 40'000;
    start(options);
    points_.hold = true;
    auto waiting = client();
    auto first = std::async(std::launch::async, [&] {
        return waiting.request("PUT", "/collections/c/points?wait=true", points_body(3000)).status;
    });
    ASSERT_TRUE(points_.wait_held());
    auto other = client();
    EXPECT_EQ(other.request("GET", "/collections?x", points_body(3000)).status, 503);
    points_.hold = false;
    points_.held_updates.front()(std::vector<model::UpdateResult>(1));
    EXPECT_EQ(first.get(), 200);
    EXPECT_EQ(other.request("PUT", "/collections/c/points?wait=true", points_body(3000)).status,
              200);
}

TEST_F(ServerTest, OutOfMemoryFailsOnlyOneRequest) {
    points_.on_update = [] { throw std::bad_alloc(); };
    start();
    auto c = client();
    for (const std::size_t bytes : {100U, 400'000U}) {
        const auto response =
            c.request("PUT", "/collections/c/points?wait=true", points_body(bytes));
        EXPECT_EQ(response.status, 503);
        EXPECT_NE(response.body.find("out of memory"), std::string::npos) << response.body;
    }
    EXPECT_EQ(c.request("GET", "/").status, 200);
}

TEST(DecodeCost, GrowsWithTheNumberOfValues) {
    const auto numbers = points_body(1'000'000);
    EXPECT_GT(DecodeCost::of(numbers).parsing, 25 * numbers.size());
    const std::string text = "{\"a\":\"" + std::string(1'000'000, 'x') + "\"}";
    EXPECT_LT(DecodeCost::of(text).parsing, 6 * text.size());
    for (std::size_t size = 0; size < 5000; size += 1 + size / 8) {
        const std::string commas(size, ',');
        EXPECT_EQ(DecodeCost::of(commas).decoded, size + 32 * (size + 1)) << size;
    }
}

}  // namespace
}  // namespace qdrantd::rest
