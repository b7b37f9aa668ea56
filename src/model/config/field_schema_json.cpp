// SPDX-License-Identifier: Apache-2.0
// The JSON form of a payload index definition, which preserves how the client gave it.
#include <qdrantd/model/config/collection_config_json.hpp>

#include "model/json/json_fields.hpp"

namespace qdrantd::model {

namespace {

constexpr EnumNames<FieldType, 8> kFieldTypeWords{{{FieldType::kKeyword, "keyword"},
                                                   {FieldType::kInteger, "integer"},
                                                   {FieldType::kFloat, "float"},
                                                   {FieldType::kBool, "bool"},
                                                   {FieldType::kGeo, "geo"},
                                                   {FieldType::kDatetime, "datetime"},
                                                   {FieldType::kUuid, "uuid"},
                                                   {FieldType::kText, "text"}}};
constexpr EnumNames<text::Tokenizer, 5> kTokenizerWords{
    {{text::Tokenizer::kWord, "word"},
     {text::Tokenizer::kWhitespace, "whitespace"},
     {text::Tokenizer::kPrefix, "prefix"},
     {text::Tokenizer::kMultilingual, "multilingual"},
     {text::Tokenizer::kCode, "code"}}};

/// Visits the fields that all index types have, except for the type itself.
template <typename Schema, typename Visit>
void each_schema_field(Schema& schema, const Visit& visit) {
    visit("is_tenant", schema.is_tenant);
    visit("is_principal", schema.is_principal);
    visit("on_disk", schema.on_disk);
    visit("enable_hnsw", schema.enable_hnsw);
    visit("lookup", schema.lookup);
    visit("range", schema.range);
    visit("prefix", schema.prefix);
    visit("memory", schema.memory);
}

template <typename Params, typename Visit>
void each_text_field(Params& params, const Visit& visit) {
    visit("min_token_len", params.min_token_len);
    visit("max_token_len", params.max_token_len);
    visit("lowercase", params.lowercase);
    visit("ascii_folding", params.ascii_folding);
    visit("phrase_matching", params.phrase_matching);
}

Json encode_stopwords(const text::Stopwords& words) {
    if (words.plain && words.languages.size() == 1) return words.languages.front();
    auto json = Json::object();
    if (!words.languages.empty()) json["languages"] = words.languages;
    if (!words.custom.empty()) json["custom"] = words.custom;
    return json;
}

text::Stopwords decode_stopwords(const Json& json) {
    text::Stopwords words;
    words.plain = json.is_string();
    if (words.plain) {
        words.languages.push_back(json.get<std::string>());
        return words;
    }
    FieldReader{json}("languages", words.languages);
    FieldReader{json}("custom", words.custom);
    return words;
}

void encode_text(const TextIndexParams& params, Json& json) {
    FieldWriter{json}("tokenizer", params.tokenizer, kTokenizerWords);
    each_text_field(params, FieldWriter{json});
    if (params.stopwords) json["stopwords"] = encode_stopwords(*params.stopwords);
    if (params.stemmer && params.stemmer->empty()) {
        json["stemmer"]["type"] = "none";
    } else if (params.stemmer) {
        json["stemmer"] = Json{{"type", "snowball"}, {"language", *params.stemmer}};
    }
    if (params.scoring) json["scoring"]["type"] = "bm25";
}

TextIndexParams decode_text(const Json& json) {
    TextIndexParams params;
    const FieldReader read{json};
    read("tokenizer", params.tokenizer, kTokenizerWords);
    each_text_field(params, read);
    if (const auto* words = read.given("stopwords")) params.stopwords = decode_stopwords(*words);
    if (const auto* stemmer = read.given("stemmer")) {
        const bool none = stemmer->at("type") == "none";
        params.stemmer = none ? std::string() : stemmer->at("language").get<std::string>();
    }
    params.scoring = read.given("scoring") != nullptr;
    return params;
}

}  // namespace

std::string encode_field_schema(const FieldSchema& schema) {
    if (!schema.object_form) return fmt::format("\"{}\"", field_type_name(schema.type));
    Json json;
    json["type"] = field_type_name(schema.type);
    each_schema_field(schema, FieldWriter{json});
    if (schema.nested) json["nested"] = schema.nested->to_string();
    if (schema.type == FieldType::kText) encode_text(schema.text, json);
    return json.dump();
}

Result<FieldSchema> decode_field_schema(std::string_view text) {
    return decode_guarded<FieldSchema>(text, [](const Json& json) -> Result<FieldSchema> {
        FieldSchema schema;
        schema.object_form = json.is_object();
        schema.type = enum_value(kFieldTypeWords, schema.object_form ? json.at("type") : json);
        if (!schema.object_form) return schema;
        const FieldReader read{json};
        each_schema_field(schema, read);
        if (const auto* nested = read.given("nested")) {
            QD_ASSIGN(schema.nested, JsonPath::parse(nested->get<std::string>()));
        }
        if (schema.type == FieldType::kText) schema.text = decode_text(json);
        return schema;
    });
}

std::string_view field_type_name(FieldType type) { return enum_name(kFieldTypeWords, type); }

}  // namespace qdrantd::model
