// SPDX-License-Identifier: Apache-2.0
// Converts payload index schemas. Each index type has its own message, and fields that several
// types share have the same name in each.
#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/collection/config_codec.hpp"
#include "api/grpc/codec/decode_errors.hpp"
#include "api/grpc/codec/enum_mapping.hpp"
#include "api/grpc/codec/validate_decoded.hpp"

namespace qdrantd::grpc_api {

namespace {

using model::FieldType;

constexpr EnumMapping<FieldType, qdrant::FieldType, 8> kTypes{
    {{FieldType::kKeyword, qdrant::FieldTypeKeyword},
     {FieldType::kInteger, qdrant::FieldTypeInteger},
     {FieldType::kFloat, qdrant::FieldTypeFloat},
     {FieldType::kGeo, qdrant::FieldTypeGeo},
     {FieldType::kText, qdrant::FieldTypeText},
     {FieldType::kBool, qdrant::FieldTypeBool},
     {FieldType::kDatetime, qdrant::FieldTypeDatetime},
     {FieldType::kUuid, qdrant::FieldTypeUuid}}};

constexpr EnumMapping<FieldType, qdrant::PayloadSchemaType, 8> kSchemaTypes{
    {{FieldType::kKeyword, qdrant::PayloadSchemaType::Keyword},
     {FieldType::kInteger, qdrant::PayloadSchemaType::Integer},
     {FieldType::kFloat, qdrant::PayloadSchemaType::Float},
     {FieldType::kGeo, qdrant::PayloadSchemaType::Geo},
     {FieldType::kText, qdrant::PayloadSchemaType::Text},
     {FieldType::kBool, qdrant::PayloadSchemaType::Bool},
     {FieldType::kDatetime, qdrant::PayloadSchemaType::Datetime},
     {FieldType::kUuid, qdrant::PayloadSchemaType::Uuid}}};

constexpr EnumMapping<text::Tokenizer, qdrant::TokenizerType, 5> kTokenizers{
    {{text::Tokenizer::kPrefix, qdrant::TokenizerType::Prefix},
     {text::Tokenizer::kWhitespace, qdrant::TokenizerType::Whitespace},
     {text::Tokenizer::kWord, qdrant::TokenizerType::Word},
     {text::Tokenizer::kMultilingual, qdrant::TokenizerType::Multilingual},
     {text::Tokenizer::kCode, qdrant::TokenizerType::Code}}};

// Decoding.

Result<text::Stopwords> decode_stopwords(const qdrant::StopwordsSet& set) {
    text::Stopwords words;
    for (const auto& language : set.languages())
        QD_TRY(model::add_stopword_language(words, language));
    for (const auto& word : set.custom())
        model::add_stopword(words, word);
    // gRPC has no short form for a single language, so a list of one stands for it.
    words.plain = words.languages.size() == 1 && words.custom.empty();
    return words;
}

Result<std::string> decode_stemmer(const qdrant::StemmingAlgorithm& stemmer) {
    if (stemmer.has_disabled()) return std::string();
    if (stemmer.has_snowball())
        return model::resolve_stemmer_language(stemmer.snowball().language());
    return malformed("stemming algorithm is missing");
}

Status decode_specific_params(const qdrant::TextIndexParams& params, model::FieldSchema& schema) {
    auto& text = schema.text;
    text.tokenizer = from_proto(kTokenizers, params.tokenizer());
    if (!text.tokenizer) return malformed("unknown tokenizer type");
    if (params.has_min_token_len()) text.min_token_len = params.min_token_len();
    if (params.has_max_token_len()) text.max_token_len = params.max_token_len();
    if (params.has_lowercase()) text.lowercase = params.lowercase();
    if (params.has_ascii_folding()) text.ascii_folding = params.ascii_folding();
    if (params.has_phrase_matching()) text.phrase_matching = params.phrase_matching();
    if (params.has_stopwords()) {
        QD_ASSIGN(text.stopwords, decode_stopwords(params.stopwords()));
    }
    if (params.has_stemmer()) {
        QD_ASSIGN(text.stemmer, decode_stemmer(params.stemmer()));
    }
    text.scoring = params.has_scoring();
    if (text.scoring && params.scoring().type() != qdrant::Bm25)
        return malformed("unknown text scoring type");
    return {};
}

Status decode_specific_params(const qdrant::IntegerIndexParams& params,
                              model::FieldSchema& schema) {
    if (params.has_lookup()) schema.lookup = params.lookup();
    if (params.has_range()) schema.range = params.range();
    return {};
}

Status decode_specific_params(const qdrant::KeywordIndexParams& params,
                              model::FieldSchema& schema) {
    if (params.has_prefix()) schema.prefix = true;
    return {};
}

/// Matches the index types that have no specific parameters.
Status decode_specific_params(const google::protobuf::Message& /*params*/,
                              model::FieldSchema& /*schema*/) {
    return {};
}

template <typename Params>
Result<model::FieldSchema> decode_index_params(FieldType type, const Params& params) {
    model::FieldSchema schema;
    schema.type = type;
    schema.object_form = true;
    if constexpr (requires { params.has_is_tenant(); }) {
        if (params.has_is_tenant()) schema.is_tenant = params.is_tenant();
    }
    if constexpr (requires { params.has_is_principal(); }) {
        if (params.has_is_principal()) schema.is_principal = params.is_principal();
    }
    if (params.has_on_disk()) schema.on_disk = params.on_disk();
    if (params.has_enable_hnsw()) schema.enable_hnsw = params.enable_hnsw();
    QD_TRY(decode_memory_field(params, schema.memory));
    if (params.has_nested()) {
        QD_ASSIGN(schema.nested, decode_path(params.nested()));
    }
    QD_TRY(decode_specific_params(params, schema));
    return schema;
}

/// REQUIRES: one of the variants is set.
Result<model::FieldSchema> decode_index_variant(const qdrant::PayloadIndexParams& params) {
    using Kind = qdrant::PayloadIndexParams;
    switch (params.index_params_case()) {
        case Kind::kTextIndexParams:
            return decode_index_params(FieldType::kText, params.text_index_params());
        case Kind::kIntegerIndexParams:
            return decode_index_params(FieldType::kInteger, params.integer_index_params());
        case Kind::kKeywordIndexParams:
            return decode_index_params(FieldType::kKeyword, params.keyword_index_params());
        case Kind::kFloatIndexParams:
            return decode_index_params(FieldType::kFloat, params.float_index_params());
        case Kind::kGeoIndexParams:
            return decode_index_params(FieldType::kGeo, params.geo_index_params());
        case Kind::kBoolIndexParams:
            return decode_index_params(FieldType::kBool, params.bool_index_params());
        case Kind::kDatetimeIndexParams:
            return decode_index_params(FieldType::kDatetime, params.datetime_index_params());
        case Kind::kUuidIndexParams:
            return decode_index_params(FieldType::kUuid, params.uuid_index_params());
        case Kind::INDEX_PARAMS_NOT_SET:
            break;
    }
    return malformed("field_index_params are missing");
}

// Encoding.

void encode_specific_params(const model::FieldSchema& schema, qdrant::TextIndexParams& out) {
    const auto& text = schema.text;
    // Without a tokenizer the field stays `Unknown`, just as REST omits it.
    if (text.tokenizer) out.set_tokenizer(to_proto(kTokenizers, *text.tokenizer));
    if (text.min_token_len) out.set_min_token_len(*text.min_token_len);
    if (text.max_token_len) out.set_max_token_len(*text.max_token_len);
    if (text.lowercase) out.set_lowercase(*text.lowercase);
    if (text.ascii_folding) out.set_ascii_folding(*text.ascii_folding);
    if (text.phrase_matching) out.set_phrase_matching(*text.phrase_matching);
    if (text.stopwords) {
        auto& words = *out.mutable_stopwords();
        words.mutable_languages()->Add(text.stopwords->languages.begin(),
                                       text.stopwords->languages.end());
        words.mutable_custom()->Add(text.stopwords->custom.begin(), text.stopwords->custom.end());
    }
    if (text.stemmer && text.stemmer->empty()) {
        out.mutable_stemmer()->mutable_disabled();
    } else if (text.stemmer) {
        out.mutable_stemmer()->mutable_snowball()->set_language(*text.stemmer);
    }
    if (text.scoring) out.mutable_scoring()->set_type(qdrant::Bm25);
}

void encode_specific_params(const model::FieldSchema& schema, qdrant::IntegerIndexParams& out) {
    if (schema.lookup) out.set_lookup(*schema.lookup);
    if (schema.range) out.set_range(*schema.range);
}

void encode_specific_params(const model::FieldSchema& schema, qdrant::KeywordIndexParams& out) {
    if (schema.prefix.value_or(false)) out.mutable_prefix();
}

void encode_specific_params(const model::FieldSchema& /*schema*/,
                            google::protobuf::Message& /*out*/) {}

template <typename Params>
void encode_index_params(const model::FieldSchema& schema, Params& out) {
    if constexpr (requires { out.set_is_tenant(true); }) {
        if (schema.is_tenant) out.set_is_tenant(*schema.is_tenant);
    }
    if constexpr (requires { out.set_is_principal(true); }) {
        if (schema.is_principal) out.set_is_principal(*schema.is_principal);
    }
    if (schema.on_disk) out.set_on_disk(*schema.on_disk);
    if (schema.enable_hnsw) out.set_enable_hnsw(*schema.enable_hnsw);
    encode_memory_field(schema.memory, out);
    if (schema.nested) out.set_nested(schema.nested->to_string());
    encode_specific_params(schema, out);
}

void encode_index_variant(const model::FieldSchema& schema, qdrant::PayloadIndexParams& out) {
    switch (schema.type) {
        case FieldType::kText:
            return encode_index_params(schema, *out.mutable_text_index_params());
        case FieldType::kInteger:
            return encode_index_params(schema, *out.mutable_integer_index_params());
        case FieldType::kKeyword:
            return encode_index_params(schema, *out.mutable_keyword_index_params());
        case FieldType::kFloat:
            return encode_index_params(schema, *out.mutable_float_index_params());
        case FieldType::kGeo:
            return encode_index_params(schema, *out.mutable_geo_index_params());
        case FieldType::kBool:
            return encode_index_params(schema, *out.mutable_bool_index_params());
        case FieldType::kDatetime:
            return encode_index_params(schema, *out.mutable_datetime_index_params());
        case FieldType::kUuid:
            return encode_index_params(schema, *out.mutable_uuid_index_params());
    }
}

}  // namespace

Result<model::FieldSchema> decode_field_schema(const qdrant::CreateFieldIndexCollection& request) {
    const bool detailed = request.field_index_params().index_params_case() !=
                          qdrant::PayloadIndexParams::INDEX_PARAMS_NOT_SET;
    if (!request.has_field_type()) {
        return detailed ? malformed("field type is missing") : model::missing_field_type_error();
    }
    const auto type = from_proto(kTypes, request.field_type());
    if (!type) {
        return malformed(
            fmt::format("Cannot convert field type: {}", static_cast<int>(request.field_type())));
    }
    model::FieldSchema schema;
    schema.type = *type;
    if (!detailed) return schema;
    QD_ASSIGN(schema, decode_index_variant(request.field_index_params()));
    if (schema.type != *type) {
        return malformed(
            fmt::format("field_type ({}) and field_index_params do not match",
                        qdrant::PayloadSchemaType_Name(to_proto(kSchemaTypes, *type))));
    }
    QD_TRY(validate_decoded(schema));
    return schema;
}

void encode(const model::FieldSchema& schema, qdrant::PayloadSchemaInfo& out) {
    out.set_data_type(to_proto(kSchemaTypes, schema.type));
    if (schema.object_form) encode_index_variant(schema, *out.mutable_params());
}

}  // namespace qdrantd::grpc_api
