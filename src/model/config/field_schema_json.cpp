// SPDX-License-Identifier: Apache-2.0
// The JSON form of a payload index definition, which preserves how the client gave it. The order of
// a table is the order of the stored text, and must not change.
#include <algorithm>

#include <qdrantd/model/config/collection_config_json.hpp>
#include <qdrantd/model/config/config_checks.hpp>
#include <qdrantd/model/json/json_fields.hpp>

#include "model/config/config_names.hpp"

namespace qdrantd::model {

namespace {

constexpr EnumName kFieldTypeNames[]{
    {"keyword", FieldType::kKeyword},   {"integer", FieldType::kInteger},
    {"float", FieldType::kFloat},       {"geo", FieldType::kGeo},
    {"text", FieldType::kText},         {"bool", FieldType::kBool},
    {"datetime", FieldType::kDatetime}, {"uuid", FieldType::kUuid}};
constexpr EnumName kStemmingNames[]{{"snowball", true}, {"none", false}};
constexpr EnumName kScoringNames[]{{"bm25", true}};

Status read_stopword_language(const JsonValue& value, text::Stopwords& words) {
    QD_ASSIGN(const auto language, value.string());
    if (!value.is_request()) {
        words.languages.emplace_back(language);
    } else if (const auto added = add_stopword_language(words, language); !added.ok()) {
        return value.fail(added.error().message);
    }
    return {};
}

Status read_stopword_languages(const JsonValue& value, text::Stopwords& words) {
    if (!value.is(JsonValue::Kind::kArray)) return value.wrong_type("a list of words");
    for (const auto& element : value.elements())
        QD_TRY(read_stopword_language(element, words));
    return {};
}

Status read_custom_stopwords(const JsonValue& value, text::Stopwords& words) {
    QD_ASSIGN(auto given, decode_list(value, "a list of words", decode_value<std::string>));
    if (!value.is_request()) {
        words.custom = std::move(given);
        return {};
    }
    for (const auto& word : given)
        add_stopword(words, word);
    return {};
}

/// Accepts a language or `{"languages", "custom"}`.
Result<text::Stopwords> decode_stopwords(const JsonValue& value) {
    text::Stopwords words;
    words.plain = !value.is(JsonValue::Kind::kObject);
    QD_TRY(words.plain ? read_stopword_language(value, words)
                       : read_object(value, "struct StopwordsSet",
                                     {{"languages", words, read_stopword_languages},
                                      {"custom", words, read_custom_stopwords}}));
    return words;
}

void encode_stopwords(JsonWriter& out, const text::Stopwords& words) {
    if (words.plain && words.languages.size() == 1) return out.value(words.languages.front());
    out.begin_object();
    if (!words.languages.empty()) out.key("languages").array(words.languages);
    if (!words.custom.empty()) out.key("custom").array(words.custom);
    out.end_object();
}

/// Accepts `{"type": "snowball", "language"}` or `{"type": "none"}`.
Result<std::string> decode_stemmer(const JsonValue& value) {
    bool stems = false;
    std::optional<JsonValue> language;
    QD_TRY(read_object(
        value, "a stemming algorithm",
        {{"type", stems, kStemmingNames, Presence::kRequired}, {"language", language}}));
    if (!stems) return std::string();
    if (!language) return value.missing_field("language");
    QD_ASSIGN(const auto name, language->string());
    if (!value.is_request()) return std::string(name);
    auto known = resolve_stemmer_language(name);
    if (!known.ok()) return language->fail(known.error().message);
    return known;
}

void encode_stemmer(JsonWriter& out, const std::string& language) {
    out.value(
        {{"type", language.empty() ? "none" : "snowball"}, {"language", unless_empty(language)}});
}

/// Accepts a boolean or `{"type": "bm25"}`.
Result<bool> decode_scoring(const JsonValue& value) {
    if (!value.is(JsonValue::Kind::kObject)) return value.boolean();
    bool bm25 = false;
    QD_TRY(read_object(value, "struct TextScoringParams",
                       {{"type", bm25, kScoringNames, Presence::kRequired}}));
    return bm25;
}

void encode_scoring(JsonWriter& out, const bool& scoring) {
    if (scoring) out.value({{"type", "bm25"}});
}

void encode_nested_path(JsonWriter& out, const JsonPath& path) { out.value(path.to_string()); }

/// The fields that follow `type`. In a request, the parameters of other index types are ignored
/// like any unknown field.
std::vector<JsonField> schema_fields(FieldSchema& schema, bool is_request) {
    using enum FieldType;
    std::vector<JsonField> fields;
    const auto add_for = [&](std::initializer_list<FieldType> types, const JsonField& field) {
        if (!is_request || std::ranges::count(types, schema.type) > 0) fields.push_back(field);
    };
    add_for({kKeyword, kUuid}, {"is_tenant", schema.is_tenant});
    add_for({kInteger, kFloat, kDatetime}, {"is_principal", schema.is_principal});
    fields.emplace_back("on_disk", schema.on_disk);
    fields.emplace_back("enable_hnsw", schema.enable_hnsw);
    add_for({kInteger}, {"lookup", schema.lookup});
    add_for({kInteger}, {"range", schema.range});
    add_for({kKeyword}, {"prefix", schema.prefix});
    fields.emplace_back("memory", schema.memory, kMemoryNames);
    fields.emplace_back("nested", schema.nested, decode_value<JsonPath>, encode_nested_path);
    if (schema.type != kText) return fields;
    auto& text = schema.text;
    fields.insert(fields.end(), {{"tokenizer", text.tokenizer, kTokenizerNames},
                                 {"min_token_len", text.min_token_len},
                                 {"max_token_len", text.max_token_len},
                                 {"lowercase", text.lowercase},
                                 {"ascii_folding", text.ascii_folding},
                                 {"phrase_matching", text.phrase_matching},
                                 {"stopwords", text.stopwords, decode_stopwords, encode_stopwords},
                                 {"stemmer", text.stemmer, decode_stemmer, encode_stemmer},
                                 {"scoring", text.scoring, decode_scoring, encode_scoring}});
    return fields;
}

}  // namespace

Result<FieldSchema> decode_index_schema(const JsonValue& value) {
    constexpr std::string_view kWhat = "field schema";
    FieldSchema schema;
    const JsonField type("type", schema.type, kFieldTypeNames, Presence::kRequired);
    schema.object_form = value.is(JsonValue::Kind::kObject);
    if (!schema.object_form) {
        QD_TRY(type.read(value));
        return schema;
    }
    QD_TRY(read_object(value, kWhat, {type}));
    QD_TRY(read_object(value, kWhat, schema_fields(schema, value.is_request())));
    check(schema, issue_sink(value));
    return schema;
}

std::string encode_field_schema(const FieldSchema& schema) {
    if (!schema.object_form) return json_text(field_type_name(schema.type));
    JsonWriter out;
    out.begin_object({{"type", field_type_name(schema.type)}});
    // A table binds mutable variables, but encoding only reads them.
    write_fields(out, schema_fields(const_cast<FieldSchema&>(schema), false));
    out.end_object();
    return std::string(out.text());
}

Result<FieldSchema> decode_field_schema(std::string_view json) {
    return decode_stored(json, decode_index_schema);
}

std::string_view field_type_name(FieldType type) { return enum_name(kFieldTypeNames, type); }

}  // namespace qdrantd::model
