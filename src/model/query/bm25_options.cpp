// SPDX-License-Identifier: Apache-2.0
// Parses the options of the built-in BM25 model.
#include <utility>

#include <fmt/core.h>

#include <qdrantd/model/query/inference_json.hpp>

#include "model/config/config_names.hpp"
#include "model/json/json_document.hpp"

namespace qdrantd::model {

namespace {

using simdjson::dom::element;

Error bad_option(std::string_view name, std::string_view expected) {
    return {ErrorCode::kBadInput,
            fmt::format("Invalid BM25 config: `{}` must be {}", name, expected)};
}

/// Reads the options of one JSON object. A null value counts as absent.
class Options {
  public:
    explicit Options(element root) : root_(root) {}

    bool find(std::string_view name, element& value) const {
        return !root_.at_key(name).get(value) && !value.is_null();
    }
    Status read(std::string_view name, double& to) const {
        element value;
        if (find(name, value) && value.get_double().get(to)) return bad_option(name, "a number");
        return {};
    }
    Status read(std::string_view name, bool& to) const {
        element value;
        if (find(name, value) && value.get_bool().get(to)) return bad_option(name, "true or false");
        return {};
    }
    Status read(std::string_view name, std::string& to) const {
        element value;
        std::string_view text;
        if (!find(name, value)) return {};
        if (value.get_string().get(text)) return bad_option(name, "a string");
        to = text;
        return {};
    }
    Status read(std::string_view name, std::optional<std::uint64_t>& to) const {
        element value;
        std::uint64_t number = 0;
        if (!find(name, value)) return {};
        if (value.get_uint64().get(number)) return bad_option(name, "a number of characters");
        to = number;
        return {};
    }
    Status read(std::string_view name, std::vector<std::string>& to) const {
        element value;
        if (!find(name, value)) return {};
        simdjson::dom::array array;
        if (value.get(array)) return bad_option(name, "a list of strings");
        for (const auto item : array) {
            std::string_view text;
            if (item.get_string().get(text)) return bad_option(name, "a list of strings");
            to.emplace_back(text);
        }
        return {};
    }

  private:
    const element root_;
};

Status read_tokenizer(const Options& options, text::Tokenizer& tokenizer) {
    std::string name = "word";
    QD_TRY(options.read("tokenizer", name));
    for (const auto& known : kTokenizerNames) {
        if (name != known.name) continue;
        tokenizer = static_cast<text::Tokenizer>(known.value);
        return {};
    }
    return bad_option("tokenizer", "one of word, whitespace, prefix, multilingual, code");
}

/// Without the option, the stop words of `language` are used, if it has any.
Status read_stopwords(const Options& options, const std::string& language,
                      text::Stopwords& stopwords) {
    constexpr std::string_view kName = "stopwords";
    element value;
    if (!options.find(kName, value)) {
        if (const auto known = text::stopwords_language(language))
            stopwords.languages.emplace_back(*known);
        return {};
    }
    if (value.is_object()) {
        const Options lists(value);
        QD_TRY(lists.read("languages", stopwords.languages));
        QD_TRY(lists.read("custom", stopwords.custom));
    } else {
        std::string name;
        QD_TRY(options.read(kName, name));
        stopwords.languages = {name};
    }
    for (auto& name : stopwords.languages) {
        const auto known = text::stopwords_language(name);
        if (!known) return bad_option(kName, "a language with a stop word list, not " + name);
        name = *known;
    }
    return {};
}

Status read_stemmer(const Options& options, const std::string& language, std::string& stemmer) {
    constexpr std::string_view kName = "stemmer";
    element value;
    if (!options.find(kName, value)) {
        stemmer = text::stemmer_language(language).value_or("");
        return {};
    }
    std::string type;
    std::string name;
    if (!value.is_object()) return bad_option(kName, "an object");
    const Options fields(value);
    QD_TRY(fields.read("type", type));
    QD_TRY(fields.read("language", name));
    if (type == "none") return {};
    const auto known = text::stemmer_language(name);
    if (type != "snowball" || !known)
        return bad_option(kName, "of type `snowball` with a supported language, or `none`");
    stemmer = *known;
    return {};
}

}  // namespace

Result<text::Bm25Options> parse_bm25_options(std::string_view json) {
    JsonDocument document;
    if (document.parse(json.empty() ? "{}" : json) || !document.root().is_object())
        return bad_option("options", "an object");
    const Options given(document.root());
    text::Bm25Options options;
    auto& analyzer = options.analyzer;
    QD_TRY(given.read("k", options.k));
    QD_TRY(given.read("b", options.b));
    QD_TRY(given.read("avg_len", options.avg_len));
    QD_TRY(given.read("match_legacy_tokens", options.match_legacy_tokens));
    QD_TRY(read_tokenizer(given, analyzer.tokenizer));
    QD_TRY(given.read("lowercase", analyzer.lowercase));
    QD_TRY(given.read("ascii_folding", analyzer.ascii_folding));
    QD_TRY(given.read("min_token_len", analyzer.min_token_len));
    QD_TRY(given.read("max_token_len", analyzer.max_token_len));
    // A language without stop words or a stemmer, such as "none", disables both.
    std::string language = "english";
    QD_TRY(given.read("language", language));
    QD_TRY(read_stopwords(given, language, analyzer.stopwords));
    QD_TRY(read_stemmer(given, language, analyzer.stemmer));
    return options;
}

}  // namespace qdrantd::model
