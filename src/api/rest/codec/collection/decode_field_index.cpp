// SPDX-License-Identifier: Apache-2.0
// Decodes the schemas of payload indexes.
#include "api/rest/codec/collection/decode_collection.hpp"
#include "api/rest/codec/collection/decode_config.hpp"
#include "api/rest/codec/decode_common.hpp"

namespace qdrantd::rest {

using Kind = JsonValue::Kind;

namespace {

using model::FieldType;

Result<FieldType> decode_type(const JsonValue& value) {
    constexpr std::array<EnumName<FieldType>, 8> kTypes{{{"keyword", FieldType::kKeyword},
                                                         {"integer", FieldType::kInteger},
                                                         {"float", FieldType::kFloat},
                                                         {"geo", FieldType::kGeo},
                                                         {"text", FieldType::kText},
                                                         {"bool", FieldType::kBool},
                                                         {"datetime", FieldType::kDatetime},
                                                         {"uuid", FieldType::kUuid}}};
    return decode_enum(value, kTypes);
}

/// Accepts a language or `{"languages", "custom"}`.
Result<std::optional<text::Stopwords>> optional_stopwords(const JsonValue* value) {
    std::optional<text::Stopwords> words;
    if (value == nullptr) return words;
    words.emplace();
    if (!value->is(Kind::kObject)) {
        QD_ASSIGN(const auto language, value->string());
        if (auto added = model::add_stopword_language(*words, language); !added.ok())
            return value->fail(added.error().message);
        words->plain = true;
        return words;
    }
    constexpr std::array<Field, 2> kFields{{{"languages"}, {"custom"}}};
    QD_ASSIGN(const auto fields, read_fields(*value, kFields, "struct StopwordsSet"));
    for (std::size_t i = 0; i < kFields.size(); ++i) {
        if (fields[i] == nullptr) continue;
        if (!fields[i]->is(Kind::kArray)) return fields[i]->wrong_type("a list of words");
        JsonValue element;
        for (JsonArray array(*fields[i]); array.next(element);) {
            QD_ASSIGN(const auto word, element.string());
            if (i == 1) {
                model::add_stopword(*words, word);
            } else if (auto added = model::add_stopword_language(*words, word); !added.ok()) {
                return element.fail(added.error().message);
            }
        }
    }
    return words;
}

/// Accepts `{"type": "snowball", "language"}` or `{"type": "none"}`.
Result<std::optional<std::string>> optional_stemmer(const JsonValue* value) {
    std::optional<std::string> language;
    if (value == nullptr) return language;
    constexpr std::array<Field, 2> kFields{{{"type"}, {"language"}}};
    QD_ASSIGN(const auto fields, read_fields(*value, kFields, "a stemming algorithm"));
    if (fields[0] == nullptr) return missing_field(*value, "type");
    constexpr std::array<EnumName<bool>, 2> kStems{{{"snowball", true}, {"none", false}}};
    QD_ASSIGN(const bool stems, decode_enum(*fields[0], kStems));
    if (!stems) return std::optional<std::string>(std::in_place);
    if (fields[1] == nullptr) return missing_field(*value, "language");
    QD_ASSIGN(const auto word, fields[1]->string());
    auto known = model::resolve_stemmer_language(word);
    if (!known.ok()) return fields[1]->fail(known.error().message);
    return std::optional<std::string>(*std::move(known));
}

/// Accepts a boolean or `{"type": "bm25"}`.
Result<bool> decode_scoring(const JsonValue* value) {
    if (value == nullptr) return false;
    if (!value->is(Kind::kObject)) return value->boolean();
    QD_ASSIGN(const auto fields,
              read_fields(*value, std::array<Field, 1>{{{"type"}}}, "struct TextScoringParams"));
    if (fields[0] == nullptr) return missing_field(*value, "type");
    return decode_enum(*fields[0], std::array<EnumName<bool>, 1>{{{"bm25", true}}});
}

Result<model::TextIndexParams> decode_text_params(const JsonValue& value) {
    using text::Tokenizer;
    constexpr std::array<EnumName<Tokenizer>, 5> kTokenizers{
        {{"prefix", Tokenizer::kPrefix},
         {"whitespace", Tokenizer::kWhitespace},
         {"word", Tokenizer::kWord},
         {"multilingual", Tokenizer::kMultilingual},
         {"code", Tokenizer::kCode}}};
    constexpr std::array<Field, 9> kFields{{{"tokenizer"},
                                            {"min_token_len"},
                                            {"max_token_len"},
                                            {"lowercase"},
                                            {"ascii_folding"},
                                            {"phrase_matching"},
                                            {"stopwords"},
                                            {"stemmer"},
                                            {"scoring"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct TextIndexParams"));
    model::TextIndexParams params;
    QD_ASSIGN(params.tokenizer, optional_enum(fields[0], kTokenizers));
    QD_ASSIGN(params.min_token_len, optional_u64(fields[1]));
    QD_ASSIGN(params.max_token_len, optional_u64(fields[2]));
    QD_ASSIGN(params.lowercase, optional_bool(fields[3]));
    QD_ASSIGN(params.ascii_folding, optional_bool(fields[4]));
    QD_ASSIGN(params.phrase_matching, optional_bool(fields[5]));
    QD_ASSIGN(params.stopwords, optional_stopwords(fields[6]));
    QD_ASSIGN(params.stemmer, optional_stemmer(fields[7]));
    QD_ASSIGN(params.scoring, decode_scoring(fields[8]));
    return params;
}

Result<model::FieldSchema> decode_schema(const JsonValue& value) {
    model::FieldSchema schema;
    if (!value.is(Kind::kObject)) {
        QD_ASSIGN(schema.type, decode_type(value));
        return schema;
    }
    schema.object_form = true;
    constexpr std::array<Field, 10> kFields{{{"type"},
                                             {"is_tenant"},
                                             {"is_principal"},
                                             {"on_disk"},
                                             {"enable_hnsw"},
                                             {"lookup"},
                                             {"range"},
                                             {"prefix"},
                                             {"memory"},
                                             {"nested"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "field schema"));
    if (fields[0] == nullptr) return missing_field(value, "type");
    using enum FieldType;
    QD_ASSIGN(schema.type, decode_type(*fields[0]));
    // Parameters of other index types are ignored like any unknown field.
    if (schema.type == kKeyword || schema.type == kUuid) {
        QD_ASSIGN(schema.is_tenant, optional_bool(fields[1]));
    }
    if (schema.type == kKeyword) {
        QD_ASSIGN(schema.prefix, optional_bool(fields[7]));
    }
    if (schema.type == kInteger || schema.type == kFloat || schema.type == kDatetime) {
        QD_ASSIGN(schema.is_principal, optional_bool(fields[2]));
    }
    if (schema.type == kInteger) {
        QD_ASSIGN(schema.lookup, optional_bool(fields[5]));
        QD_ASSIGN(schema.range, optional_bool(fields[6]));
    }
    if (schema.type == kText) {
        QD_ASSIGN(schema.text, decode_text_params(value));
    }
    QD_ASSIGN(schema.on_disk, optional_bool(fields[3]));
    QD_ASSIGN(schema.enable_hnsw, optional_bool(fields[4]));
    QD_ASSIGN(schema.memory, optional_memory(fields[8]));
    if (fields[9] != nullptr) {
        QD_ASSIGN(schema.nested, decode_path(*fields[9]));
    }
    return schema;
}

}  // namespace

Result<FieldIndexRequest> decode_field_index(const JsonValue& value) {
    constexpr std::array<Field, 2> kFields{{{"field_name"}, {"field_schema", "field_type"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct CreateFieldIndex"));
    if (fields[0] == nullptr) return missing_field(value, "field_name");
    FieldIndexRequest request;
    QD_ASSIGN(request.path, decode_path(*fields[0]));
    if (fields[1] == nullptr) return model::missing_field_type_error();
    QD_ASSIGN(request.schema, decode_schema(*fields[1]));
    model::check(request.schema, issue_sink(*fields[1]));
    return request;
}

}  // namespace qdrantd::rest
