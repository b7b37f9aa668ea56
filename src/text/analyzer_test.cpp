// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <qdrantd/text/analyzer.hpp>

namespace qdrantd::text {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAre;
using Words = std::vector<std::string>;

Words tokenize(const AnalyzerOptions& options, std::string_view text,
               AnalysisMode mode = AnalysisMode::kDocument) {
    auto analyzer = Analyzer::make(options);
    EXPECT_TRUE(analyzer.ok());
    return analyzer ? analyzer->tokens(text, mode) : Words{};
}

Words code(std::string_view text, AnalysisMode mode = AnalysisMode::kDocument) {
    return tokenize({.tokenizer = Tokenizer::kCode}, text, mode);
}

TEST(WordTokenizer, SplitsAtNonAlphanumerics) {
    EXPECT_THAT(tokenize({}, "Don't stop: x_y, 3.14!"),
                ElementsAre("don", "t", "stop", "x", "y", "3", "14"));
    EXPECT_THAT(tokenize({}, "½ Ⅷ ⓐ 你好"), ElementsAre("½", "ⅷ", "ⓐ", "你好"));
    EXPECT_THAT(tokenize({}, " .,- "), IsEmpty());
    EXPECT_THAT(tokenize({}, ""), IsEmpty());
}

TEST(WordTokenizer, KeepsCombiningMarksInsideWords) {
    EXPECT_THAT(tokenize({}, "cafe\u0301x กำลัง น้ำ हिन्दी தமிழ்"),
                ElementsAre("caf\u00e9x", "กำลัง", "น้ำ", "हिन्दी", "தமிழ்"));
    EXPECT_THAT(tokenize({}, "\u0301a \u2764\ufe0fb 1\ufe0f\u20e3"), ElementsAre("a", "b", "1"));
}

TEST(Analyzer, FindsATextByItsOwnWordsWithAllOptionsAndInBothNormalForms) {
    constexpr std::string_view kComposed =
        "The Caf\u00e9 f\u00fcr 404 \u0439\u043e\u0434 \ud55c\uad6d \u304c\u304f हिन्दी";
    constexpr std::string_view kDecomposed =
        "The Cafe\u0301 fu\u0308r 404 \u0438\u0306\u043e\u0434 "
        "\u1112\u1161\u11ab\u1100\u116e\u11a8 "
        "\u304b\u3099\u304f हिन्दी";
    for (const auto tokenizer : {Tokenizer::kWord, Tokenizer::kWhitespace, Tokenizer::kPrefix,
                                 Tokenizer::kMultilingual, Tokenizer::kCode}) {
        for (unsigned flags = 0; flags < 32; ++flags) {
            AnalyzerOptions options{.tokenizer = tokenizer};
            options.lowercase = (flags & 1U) != 0;
            options.ascii_folding = (flags & 2U) != 0;
            if ((flags & 4U) != 0) options.stopwords.languages = {"english", "german"};
            if ((flags & 8U) != 0) options.stemmer = "german";
            if ((flags & 16U) != 0) options.min_token_len = 2, options.max_token_len = 4;
            const auto stored = tokenize(options, kComposed);
            EXPECT_EQ(tokenize(options, kDecomposed), stored) << flags;
            const auto queried = tokenize(options, kDecomposed, AnalysisMode::kFilter);
            EXPECT_THAT(queried, testing::Contains("404")) << flags;
            EXPECT_THAT(queried, testing::IsSubsetOf(stored)) << flags;
        }
    }
}

TEST(Analyzer, FoldsStopwordsLikeTheText) {
    for (const auto tokenizer : {Tokenizer::kWord, Tokenizer::kMultilingual}) {
        for (const bool folds : {false, true}) {
            const AnalyzerOptions options{
                .tokenizer = tokenizer,
                .ascii_folding = folds,
                .stopwords = {{"german", "russian"}, {"E\u0301te\u0301"}}};
            EXPECT_THAT(tokenize(options, "Futter für Katzen мой été"),
                        ElementsAre("futter", "katzen"));
        }
    }
}

TEST(Analyzer, ProducesLegacyTokensOnRequest) {
    EXPECT_THAT(tokenize({.legacy_tokens = true}, "cafe\u0301x हिन्दी"),
                ElementsAre("cafe", "x", "हिन", "दी"));
    EXPECT_THAT(
        tokenize({.tokenizer = Tokenizer::kMultilingual, .legacy_tokens = true}, "error 404"),
        ElementsAre("error"));
}

TEST(WhitespaceTokenizer, SplitsAtUnicodeWhitespace) {
    const AnalyzerOptions options{.tokenizer = Tokenizer::kWhitespace};
    EXPECT_THAT(tokenize(options, "a\u00a0b-c\u3000D\u200be\tf\n"),
                ElementsAre("a", "b-c", "d\u200be", "f"));
}

TEST(Analyzer, InvalidBytesSeparateWords) {
    for (const auto tokenizer : {Tokenizer::kWord, Tokenizer::kWhitespace, Tokenizer::kCode})
        EXPECT_THAT(tokenize({.tokenizer = tokenizer}, "ab\xff\x63\xc3"), ElementsAre("ab", "c"));
}

TEST(Analyzer, LowercasesWithFullUnicodeMappings) {
    EXPECT_THAT(tokenize({}, "ÀÉ ΣΑΣ İx"), ElementsAre("àé", "σας", "i̇x"));
    EXPECT_THAT(tokenize({.lowercase = false}, "ÀÉ The"), ElementsAre("ÀÉ", "The"));
}

TEST(Analyzer, FoldsBeforeLowercasingAndStopwords) {
    AnalyzerOptions options{.ascii_folding = true};
    EXPECT_THAT(tokenize(options, "Æther Straße ǥǧ Ə ﬃ"),
                ElementsAre("aether", "strasse", "gg", "ə", "ffi"));
    EXPECT_THAT(tokenize(options, "\u1eb9\u0301ko\u0323\u0300"), ElementsAre("eko"));
    options.stopwords.custom = {"été", "cafe"};
    EXPECT_THAT(tokenize(options, "été ete café cafe thé"), ElementsAre("the"));
}

TEST(Analyzer, DropsStopwordsAfterLowercasing) {
    AnalyzerOptions options{.stopwords = {.languages = {"english"}, .custom = {"Foo"}}};
    EXPECT_THAT(tokenize(options, "The cat, FOO and THE dog"), ElementsAre("cat", "dog"));
    options.lowercase = false;
    EXPECT_THAT(tokenize(options, "The the Foo foo"), ElementsAre("The", "foo"));
}

TEST(Analyzer, MeasuresLengthInCharactersAfterStemming) {
    const AnalyzerOptions options{.stemmer = "english", .min_token_len = 3, .max_token_len = 4};
    EXPECT_THAT(tokenize(options, "running as éàü éàüöä xyzzy"), ElementsAre("run", "éàü"));
}

TEST(PrefixTokenizer, GivesDocumentsAllPrefixesAndQueriesTheLongest) {
    AnalyzerOptions options{.tokenizer = Tokenizer::kPrefix};
    EXPECT_THAT(tokenize(options, "Hello yo"),
                ElementsAre("h", "he", "hel", "hell", "hello", "y", "yo"));
    EXPECT_THAT(tokenize(options, "Hello yo", AnalysisMode::kFilter), ElementsAre("hello", "yo"));
    options.min_token_len = 2;
    options.max_token_len = 3;
    EXPECT_THAT(tokenize(options, "Hello a éàüö"), ElementsAre("he", "hel", "éà", "éàü"));
    EXPECT_THAT(tokenize(options, "Hello a éàüö", AnalysisMode::kRanking),
                ElementsAre("hel", "éàü"));
    EXPECT_THAT(tokenize(options, "Hello", AnalysisMode::kPhrase), ElementsAre("he", "hel"));
}

TEST(PrefixTokenizer, DoesNotRequireStopwordsThatDocumentsLack) {
    const AnalyzerOptions options{.tokenizer = Tokenizer::kPrefix, .stopwords = {{"english"}, {}}};
    EXPECT_THAT(tokenize(options, "the ox"), ElementsAre("o", "ox"));
    EXPECT_THAT(tokenize(options, "the ox", AnalysisMode::kFilter), ElementsAre("ox"));
    EXPECT_THAT(tokenize(options, "the", AnalysisMode::kFilter), ElementsAre("the"));
    EXPECT_THAT(tokenize(options, "the ox", AnalysisMode::kAnyWord), ElementsAre("the", "ox"));
    EXPECT_THAT(tokenize(options, "the ox", AnalysisMode::kPhrase), ElementsAre("o", "ox"));
}

TEST(PrefixTokenizer, TruncatesVeryLongWords) {
    const AnalyzerOptions options{.tokenizer = Tokenizer::kPrefix};
    const std::string word(100'000, 'a');
    const auto stored = tokenize(options, word);
    EXPECT_EQ(stored.size(), 128);
    EXPECT_THAT(tokenize(options, word, AnalysisMode::kFilter), ElementsAre(stored.back()));
}

struct CodeCase {
    std::string_view text;
    Words tokens;
};

TEST(CodeTokenizer, SplitsAndJoinsIdentifiers) {
    const std::vector<CodeCase> cases{
        {"getUserName", {"get", "user", "name", "getusername"}},
        {"get_user_name", {"get", "user", "name", "getusername"}},
        {"GET_USER_NAME", {"get", "user", "name", "getusername"}},
        {"HashMap::new", {"hash", "map", "new", "hashmap"}},
        {"XMLHttpRequest", {"xml", "http", "request", "xmlhttprequest"}},
        {"foo_barBaz", {"foo", "bar", "baz", "barbaz", "foobarbaz"}},
        {"userID2Name", {"user", "id2", "name", "userid2name"}},
        {"x86_64", {"x86", "64", "x8664"}},
        {"utf8 k8s __init__ _x", {"utf8", "k8s", "init", "x"}},
        {"iOS TCPsocket", {"i", "os", "ios", "tc", "psocket", "tcpsocket"}},
        {"getURLs URLsX", {"get", "urls", "geturls", "urls", "x", "urlsx"}},
        {"aURLs9 aURLsb", {"a", "urls9", "aurls9", "a", "ur", "lsb", "aurlsb"}},
        {"1_000_000 3DPoint", {"1000000", "3dpoint"}},
        {"a_1B2C", {"a", "1", "b2", "c", "1b2c", "a1b2c"}},
        {"你好Ab ǅaB", {"你好", "ab", "你好ab", "ǆa", "b", "ǆab"}},
        {"___ ::", {}},
    };
    for (const auto& test_case : cases)
        EXPECT_THAT(code(test_case.text), testing::UnorderedElementsAreArray(test_case.tokens))
            << test_case.text;
}

TEST(CodeTokenizer, JoinsForRankingAndNotForFilters) {
    EXPECT_THAT(code("getUser", AnalysisMode::kRanking),
                UnorderedElementsAre("get", "user", "getuser"));
    EXPECT_THAT(code("getUser", AnalysisMode::kFilter), ElementsAre("get", "user"));
    EXPECT_THAT(code("getUser", AnalysisMode::kPhrase), ElementsAre("get", "user"));
    EXPECT_THAT(tokenize({.tokenizer = Tokenizer::kCode, .lowercase = false}, "getUser a_b"),
                ElementsAre("get", "User", "a", "b"));
}

TEST(CodeTokenizer, JoinedTokensHaveNoPosition) {
    const auto analyzer = Analyzer::make({.tokenizer = Tokenizer::kCode});
    ASSERT_TRUE(analyzer.ok());
    std::vector<Analyzer::Token> tokens;
    analyzer->analyze("HashMap::new", AnalysisMode::kDocument, tokens);
    std::vector<std::pair<std::string, std::uint32_t>> positions;
    for (const auto& token : tokens)
        positions.emplace_back(token.text, token.position);
    EXPECT_THAT(positions,
                UnorderedElementsAre(std::pair("hash", 0), std::pair("map", 1), std::pair("new", 2),
                                     std::pair("hashmap", Analyzer::Token::kNoPosition)));
}

Words multilingual(std::string_view text) {
    return tokenize({.tokenizer = Tokenizer::kMultilingual}, text);
}

TEST(MultilingualTokenizer, KeepsNumbersAndSplitsAtScriptChanges) {
    EXPECT_THAT(multilingual("Don't x_y 3.14 1a 42 a1"),
                ElementsAre("don", "t", "x", "y", "3", "14", "1a", "42", "a1"));
    EXPECT_THAT(multilingual("2024年 ４０４ 7\ufe0f\u20e3"), ElementsAre("2024", "年", "404", "7"));
    EXPECT_THAT(multilingual("错误404号"), testing::Contains("404"));
    EXPECT_THAT(multilingual("ปี2567"), testing::Contains("2567"));
    EXPECT_THAT(multilingual("helloмир γη世界"), ElementsAre("hello", "мир", "γη", "世界"));
    EXPECT_THAT(multilingual("한국어 세계"), testing::SizeIs(2));
}

TEST(MultilingualTokenizer, NormalizesSpellingVariants) {
    EXPECT_THAT(multilingual("L'Été Straße Æther İstanbul ﬁn x²"),
                ElementsAre("l", "ete", "straße", "aether", "istanbul", "fin", "x2"));
    EXPECT_THAT(multilingual("Κόσμος ἀλφα"), ElementsAre("κοσμοσ", "αλφα"));
    EXPECT_THAT(multilingual("مُحَمَّد الكتاب قوة"), ElementsAre("محمد", "ال", "كتاب", "قوه"));
    EXPECT_THAT(multilingual("हिन्दी"), ElementsAre("हिन्दी"));
    EXPECT_EQ(multilingual("中国"), multilingual("中國"));
    EXPECT_EQ(multilingual("ｶﾀｶﾅ ｗｉｄｅ"), multilingual("カタカナ wide"));
}

TEST(MultilingualTokenizer, SegmentsScriptsWithoutSpaces) {
    EXPECT_THAT(multilingual("今天天气很好"), ElementsAre("今天", "天气", "很好"));
    EXPECT_THAT(multilingual("東京都に2つ。"), testing::Contains("東京"));
    EXPECT_THAT(multilingual("ผมไปตลาด"), ElementsAre("ผม", "ไป", "ตลาด"));
}

TEST(MultilingualTokenizer, AppliesStopwordsStemmingAndLengthLimits) {
    const AnalyzerOptions options{.tokenizer = Tokenizer::kMultilingual,
                                  .stopwords = {{"english"}, {}},
                                  .stemmer = "english",
                                  .min_token_len = 3};
    EXPECT_THAT(tokenize(options, "The dogs are running to us"), ElementsAre("dog", "run"));
}

TEST(MultilingualTokenizer, CountsKoreanSyllablesAgainstTheMaximumLength) {
    const AnalyzerOptions options{.tokenizer = Tokenizer::kMultilingual, .max_token_len = 3};
    EXPECT_EQ(tokenize(options, "한국어 대한민국"), multilingual("한국어"));
}

TEST(Languages, HaveNamesAndCodes) {
    EXPECT_EQ(stemmer_language("de"), "german");
    EXPECT_EQ(stemmer_language("tamil"), "tamil");
    EXPECT_EQ(stemmer_language("hebrew"), std::nullopt);
    EXPECT_EQ(stopwords_language("jp"), "japanese");
    EXPECT_EQ(stopwords_language("hi-en"), "hinglish");
    EXPECT_EQ(stopwords_language("tamil"), std::nullopt);
    EXPECT_EQ(stopwords_language(""), std::nullopt);
    EXPECT_FALSE(Analyzer::make({.stemmer = "klingon"}).ok());
    EXPECT_FALSE(Analyzer::make({.stopwords = {{"klingon"}, {}}}).ok());
}

struct StopwordCase {
    std::string_view language, word;
};

TEST(Stopwords, ExistForEveryLanguage) {
    constexpr StopwordCase kCases[] = {
        {"arabic", "هذا"},      {"azerbaijani", "bu"}, {"basque", "eta"},     {"bengali", "এবং"},
        {"catalan", "amb"},     {"chinese", "我们"},   {"danish", "og"},      {"dutch", "het"},
        {"english", "the"},     {"finnish", "ja"},     {"french", "les"},     {"german", "und"},
        {"greek", "και"},       {"hebrew", "של"},      {"hinglish", "hai"},   {"hungarian", "hogy"},
        {"indonesian", "yang"}, {"italian", "che"},    {"japanese", "これ"},  {"kazakh", "менің"},
        {"nepali", "छ"},        {"norwegian", "og"},   {"portuguese", "não"}, {"romanian", "este"},
        {"russian", "что"},     {"slovene", "in"},     {"spanish", "los"},    {"swedish", "och"},
        {"tajik", "аз"},        {"turkish", "ve"},
    };
    for (const auto& [language, word] : kCases) {
        const AnalyzerOptions options{.tokenizer = Tokenizer::kWhitespace,
                                      .stopwords = {{std::string(language)}, {}}};
        EXPECT_THAT(tokenize(options, std::string(word) + " qdrant"), ElementsAre("qdrant"))
            << language;
    }
}

}  // namespace
}  // namespace qdrantd::text
