// SPDX-License-Identifier: Apache-2.0
// Converts the strict mode configuration. The model stores it as JSON whose keys equal the field
// names of the message, so both directions use Protobuf reflection.
#include <limits>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/collection/config_codec.hpp"

namespace qdrantd::grpc_api {

namespace {

using google::protobuf::FieldDescriptor;

/// Clamps a limit to INT64_MAX, the largest integer of qdrant::Value. No real count reaches it.
std::int64_t limit_of(std::uint64_t number) {
    constexpr std::uint64_t kInt64Max = std::numeric_limits<std::int64_t>::max();
    return static_cast<std::int64_t>(std::min(number, kInt64Max));
}

/// Reverses limit_of(). Integers above INT64_MAX arrive as doubles.
std::uint64_t number_of(const qdrant::Value& value) {
    if (value.has_integer_value()) return static_cast<std::uint64_t>(value.integer_value());
    return value.double_value() > 0 ? std::numeric_limits<std::uint64_t>::max() : 0;
}

void limit_to_value(const qdrant::StrictModeConfig& config, const FieldDescriptor& field,
                    qdrant::Value& out) {
    const auto& fields = *config.GetReflection();
    switch (field.cpp_type()) {
        case FieldDescriptor::CPPTYPE_BOOL:
            return out.set_bool_value(fields.GetBool(config, &field));
        case FieldDescriptor::CPPTYPE_UINT32:
            return out.set_integer_value(fields.GetUInt32(config, &field));
        case FieldDescriptor::CPPTYPE_UINT64:
            return out.set_integer_value(limit_of(fields.GetUInt64(config, &field)));
        case FieldDescriptor::CPPTYPE_FLOAT:
            return out.set_double_value(widen_float(fields.GetFloat(config, &field)));
        default:
            // decode_strict_mode() fills in the per-vector limits.
            out.mutable_struct_value();
    }
}

void limit_from_value(const qdrant::Value& value, const FieldDescriptor& field,
                      qdrant::StrictModeConfig& out) {
    const auto& fields = *out.GetReflection();
    constexpr std::uint64_t kUint32Max = std::numeric_limits<std::uint32_t>::max();
    switch (field.cpp_type()) {
        case FieldDescriptor::CPPTYPE_BOOL:
            return fields.SetBool(&out, &field, value.bool_value());
        case FieldDescriptor::CPPTYPE_UINT32:
            return fields.SetUInt32(
                &out, &field, static_cast<std::uint32_t>(std::min(number_of(value), kUint32Max)));
        case FieldDescriptor::CPPTYPE_UINT64:
            return fields.SetUInt64(&out, &field, number_of(value));
        case FieldDescriptor::CPPTYPE_FLOAT: {
            const auto number = value.has_integer_value()
                                    ? static_cast<double>(value.integer_value())
                                    : value.double_value();
            return fields.SetFloat(&out, &field, static_cast<float>(number));
        }
        default:
            // encode_strict_mode() fills in the per-vector limits.
            fields.MutableMessage(&out, &field);
    }
}

/// Visits the limit `key` of each vector in a section of the form `{"vector": {"key": number}}`.
template <typename Visit>
void for_each_vector_limit(const qdrant::Value& section, const std::string& key,
                           const Visit& visit) {
    for (const auto& [name, limits] : section.struct_value().fields()) {
        const auto& given = limits.struct_value().fields();
        const auto found = given.find(key);
        visit(name,
              found == given.end() || found->second.has_null_value() ? nullptr : &found->second);
    }
}

}  // namespace

Result<std::string> decode_strict_mode(const qdrant::StrictModeConfig& config) {
    PayloadMap limits;
    std::vector<const FieldDescriptor*> given;
    config.GetReflection()->ListFields(config, &given);
    for (const auto* field : given)
        limit_to_value(config, *field, limits[field->name()]);
    const auto vector = [&limits](const char* section, const std::string& name) -> PayloadMap& {
        auto& vectors = *limits[section].mutable_struct_value()->mutable_fields();
        return *vectors[name].mutable_struct_value()->mutable_fields();
    };
    for (const auto& [name, limit] : config.multivector_config().multivector_config()) {
        auto& vector_limits = vector("multivector_config", name);
        if (limit.has_max_vectors())
            vector_limits["max_vectors"].set_integer_value(limit_of(limit.max_vectors()));
    }
    for (const auto& [name, limit] : config.sparse_config().sparse_config()) {
        auto& vector_limits = vector("sparse_config", name);
        if (limit.has_max_length())
            vector_limits["max_length"].set_integer_value(limit_of(limit.max_length()));
    }
    return to_json(limits);
}

Status encode_strict_mode(const std::string& json, qdrant::StrictModeConfig& out) {
    PayloadMap limits;
    QD_TRY(encode_payload(json, limits));
    for (const auto& [name, value] : limits) {
        // A key without a matching field came in over REST and has no effect.
        const auto* field = out.GetDescriptor()->FindFieldByName(name);
        if (field != nullptr && !value.has_null_value()) limit_from_value(value, *field, out);
    }
    if (out.has_multivector_config()) {
        auto& vectors = *out.mutable_multivector_config()->mutable_multivector_config();
        for_each_vector_limit(limits["multivector_config"], "max_vectors",
                              [&](const std::string& name, const qdrant::Value* limit) {
                                  auto& vector_limits = vectors[name];
                                  if (limit != nullptr)
                                      vector_limits.set_max_vectors(number_of(*limit));
                              });
    }
    if (out.has_sparse_config()) {
        auto& vectors = *out.mutable_sparse_config()->mutable_sparse_config();
        for_each_vector_limit(limits["sparse_config"], "max_length",
                              [&](const std::string& name, const qdrant::Value* limit) {
                                  auto& vector_limits = vectors[name];
                                  if (limit != nullptr)
                                      vector_limits.set_max_length(number_of(*limit));
                              });
    }
    return {};
}

}  // namespace qdrantd::grpc_api
