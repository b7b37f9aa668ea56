// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/query/inference_json.hpp>

#include <gtest/gtest.h>

namespace qdrantd::model {
namespace {

PendingVector object(InferenceObject::Kind kind, std::string input, std::string options = "") {
    InferenceObject inference;
    inference.kind = kind;
    inference.model = R"(a "b")";
    inference.input_json = std::move(input);
    inference.options_json = std::move(options);
    return std::make_shared<const InferenceObject>(inference);
}

TEST(InferenceJson, SendsObjectsUnchanged) {
    using Kind = InferenceObject::Kind;
    EXPECT_EQ(inference_request_json({object(Kind::kText, R"("hi")", R"({"x":1})"),
                                      object(Kind::kObject, R"({"y":[2]})")},
                                     InferencePurpose::kSearch, "t"),
              R"({"inputs":[{"data":"hi","data_type":"text","model":"a \"b\"","options":{"x":1}},)"
              R"({"data":{"y":[2]},"data_type":"object","model":"a \"b\""}],)"
              R"("inference":"search","token":"t"})");
    EXPECT_EQ(inference_request_json({}, InferencePurpose::kUpdate, ""),
              R"({"inputs":[],"inference":"update"})");
}

TEST(InferenceJson, ParsesVectorsOfEveryKind) {
    const auto response = parse_inference_response(
        R"({"embeddings":[[1,2.5],{"indices":[3,1],"values":[1,2]},[[1,2],[3,4]]],)"
        R"("usage":{"models":{"m":{"tokens":7}}}})");
    ASSERT_TRUE(response.ok());
    ASSERT_EQ(response->vectors.size(), 3U);
    EXPECT_EQ(response->vectors[0], VectorValue(DenseVector{1, 2.5F}));
    EXPECT_EQ(response->vectors[1], VectorValue(SparseVector{{1, 3}, {2, 1}}));
    EXPECT_EQ(response->vectors[2], VectorValue(MultiVector{2, {1, 2, 3, 4}}));
    EXPECT_EQ(response->tokens, (std::map<std::string, std::uint64_t>{{"m", 7}}));
}

TEST(InferenceJson, MalformedResponsesAreInternalErrors) {
    for (const auto* json :
         {"", "{}", R"({"embeddings":[5]})", R"({"embeddings":[["x"]]})",
          R"({"embeddings":[[[1],[1,2]]]})", R"({"embeddings":[{"indices":[1],"values":[]}]})",
          R"({"embeddings":[{"indices":[1,1],"values":[1,2]}]})"}) {
        const auto response = parse_inference_response(json);
        ASSERT_FALSE(response.ok()) << json;
        EXPECT_EQ(response.error().code, ErrorCode::kInternal);
    }
}

TEST(Bm25Options, LanguageSelectsStemmerAndStopwords) {
    const auto defaults = parse_bm25_options("");
    ASSERT_TRUE(defaults.ok());
    EXPECT_EQ(defaults->k, 1.2);
    EXPECT_EQ(defaults->analyzer.stemmer, "english");
    EXPECT_EQ(defaults->analyzer.stopwords.languages, std::vector<std::string>{"english"});
    const auto none = parse_bm25_options(R"({"language":"none","avg_len":10})");
    ASSERT_TRUE(none.ok());
    EXPECT_EQ(none->avg_len, 10);
    EXPECT_EQ(none->analyzer.stemmer, "");
    EXPECT_TRUE(none->analyzer.stopwords.languages.empty());
}

TEST(Bm25Options, EachPartCanBeChosen) {
    const auto options = parse_bm25_options(
        R"({"stopwords":{"languages":["de"],"custom":["x"]},"stemmer":{"type":"none"},)"
        R"("tokenizer":"prefix","min_token_len":2,"lowercase":false})");
    ASSERT_TRUE(options.ok()) << options.error().message;
    EXPECT_EQ(options->analyzer.stopwords.languages, std::vector<std::string>{"german"});
    EXPECT_EQ(options->analyzer.stopwords.custom, std::vector<std::string>{"x"});
    EXPECT_EQ(options->analyzer.stemmer, "");
    EXPECT_EQ(options->analyzer.tokenizer, text::Tokenizer::kPrefix);
    EXPECT_EQ(options->analyzer.min_token_len, 2U);
    EXPECT_FALSE(options->analyzer.lowercase);
}

TEST(Bm25Options, RejectsInvalidOptions) {
    for (const auto* json : {"[]", R"({"k":"x"})", R"({"tokenizer":"y"})", R"({"stemmer":"x"})",
                             R"({"stopwords":"klingon"})", R"({"max_token_len":-1})"}) {
        const auto options = parse_bm25_options(json);
        ASSERT_FALSE(options.ok()) << json;
        EXPECT_EQ(options.error().code, ErrorCode::kBadInput);
        EXPECT_TRUE(options.error().message.starts_with("Invalid BM25 config: ")) << json;
    }
}

}  // namespace
}  // namespace qdrantd::model
