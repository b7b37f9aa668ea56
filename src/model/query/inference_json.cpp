// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/query/inference_json.hpp>

#include <fmt/core.h>

#include <qdrantd/model/json/json_writer.hpp>

#include "model/json/json_document.hpp"

namespace qdrantd::model {

namespace {

using simdjson::dom::element;

std::string_view name_of(InferenceObject::Kind kind) {
    switch (kind) {
        case InferenceObject::Kind::kText:
            return "text";
        case InferenceObject::Kind::kImage:
            return "image";
        case InferenceObject::Kind::kObject:
            break;
    }
    return "object";
}

Error bad_response(std::string_view problem) {
    return {ErrorCode::kInternal, fmt::format("the inference service returned {}", problem)};
}

Status read_floats(const element& from, std::vector<float>& to) {
    simdjson::dom::array array;
    if (from.get(array)) return bad_response("a vector that is not a list");
    for (const auto value : array) {
        double number = 0;
        if (value.get_double().get(number))
            return bad_response("a vector with a non-numeric value");
        to.push_back(static_cast<float>(number));
    }
    return {};
}

Result<VectorValue> read_sparse(const simdjson::dom::object& object) {
    std::vector<float> weights;
    element values;
    simdjson::dom::array indices;
    if (object.at_key("values").get(values) || object.at_key("indices").get(indices))
        return bad_response("a sparse vector without `indices` or `values`");
    QD_TRY(read_floats(values, weights));
    if (indices.size() != weights.size())
        return bad_response("a sparse vector with different numbers of indices and values");
    std::map<std::uint32_t, float> by_index;
    for (const auto value : indices) {
        std::uint64_t index = 0;
        const float weight = weights[by_index.size()];
        if (value.get_uint64().get(index) || index > UINT32_MAX ||
            !by_index.emplace(static_cast<std::uint32_t>(index), weight).second)
            return bad_response("a sparse vector with an invalid or duplicate index");
    }
    SparseVector sparse;
    for (const auto& [index, weight] : by_index) {
        sparse.indices.push_back(index);
        sparse.values.push_back(weight);
    }
    return VectorValue(std::move(sparse));
}

Result<VectorValue> read_embedding(const element& value) {
    simdjson::dom::object object;
    if (!value.get(object)) return read_sparse(object);
    simdjson::dom::array rows;
    if (value.get(rows)) return bad_response("an embedding that is not a vector");
    if (rows.size() == 0 || !rows.at(0).is_array()) {
        DenseVector dense;
        QD_TRY(read_floats(value, dense));
        return VectorValue(std::move(dense));
    }
    MultiVector multi;
    for (const auto row : rows) {
        const auto before = multi.values.size();
        QD_TRY(read_floats(row, multi.values));
        const auto dimension = multi.values.size() - before;
        if (before == 0) multi.dimension = static_cast<std::uint32_t>(dimension);
        if (dimension == 0 || dimension != multi.dimension)
            return bad_response("a multivector with empty rows or rows of different lengths");
    }
    return VectorValue(std::move(multi));
}

}  // namespace

std::string inference_request_json(const std::vector<PendingVector>& objects,
                                   InferencePurpose purpose, std::string_view token) {
    JsonWriter out;
    out.begin_object();
    out.key("inputs").begin_array();
    for (const auto& object : objects) {
        out.value(
            {{"data", RawJson{object->input_json}},
             {"data_type", name_of(object->kind)},
             {"model", object->model},
             {"options", only_if(!object->options_json.empty(), RawJson{object->options_json})}});
    }
    out.end_array();
    out.member("inference", purpose == InferencePurpose::kSearch ? "search" : "update");
    out.member("token", unless_empty(token));
    out.end_object();
    return out.take();
}

Result<InferenceResponse> parse_inference_response(std::string_view json) {
    JsonDocument document;
    if (document.parse(json)) return bad_response("invalid JSON");
    InferenceResponse response;
    simdjson::dom::array embeddings;
    if (document.root().at_key("embeddings").get(embeddings))
        return bad_response("a response without `embeddings`");
    for (const auto embedding : embeddings) {
        QD_ASSIGN(auto vector, read_embedding(embedding));
        response.vectors.push_back(std::move(vector));
    }
    simdjson::dom::object models;
    if (document.root().at_pointer("/usage/models").get(models)) return response;
    for (const auto& [name, model] : models) {
        std::uint64_t tokens = 0;
        if (!model.at_key("tokens").get_uint64().get(tokens))
            response.tokens.emplace(std::string(name), tokens);
    }
    return response;
}

}  // namespace qdrantd::model
