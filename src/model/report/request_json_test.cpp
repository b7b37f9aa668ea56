// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/report/request_json.hpp>

#include <gtest/gtest.h>

#include "model/testing/test_path.hpp"

namespace qdrantd::model {
namespace {

TEST(RequestJson, UsesTheFieldNamesOfTheApi) {
    QueryRequest query;
    query.nearest = NearestQuery{VectorValue(DenseVector{0.5F, 1.0F})};
    query.limit = 3;
    Filter& filter = query.filter.emplace();
    filter.must.emplace_back(FieldCondition{path("city"), Match{MatchValue{"Rome"}}});
    filter.must_not.emplace_back(FieldCondition{path("price"), Range{{}, 2.0, {}, {}}});
    EXPECT_EQ(request_json(query),
              R"({"query":[0.5,1.0],"filter":{"must":[{"match":{"value":"Rome"},"key":"city"}],)"
              R"("must_not":[{"range":{"gte":2.0},"key":"price"}]},"limit":3,)"
              R"("with_payload":false,"with_vector":false})");
}

TEST(RequestJson, TruncatesLongLists) {
    RetrieveRequest request;
    for (std::uint64_t id = 0; id < 1000; ++id)
        request.ids.emplace_back(id);
    const auto text = request_json(request);
    EXPECT_NE(text.find(",63]"), std::string::npos);
    EXPECT_EQ(text.find("64"), std::string::npos);
}

TEST(RequestJson, ToleratesInvalidUtf8) {
    CountRequest request;
    request.filter.emplace().must.emplace_back(
        FieldCondition{path("a"), Match{MatchValue{std::string("\xff\xfe")}}});
    EXPECT_NE(request_json(request).find(R"("exact":true)"), std::string::npos);
}

}  // namespace
}  // namespace qdrantd::model
