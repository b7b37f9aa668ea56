// SPDX-License-Identifier: Apache-2.0
#include "collection/read/statistics_request.hpp"

#include <algorithm>

namespace qdrantd::collection {

namespace {

/// Collects the dimensions of the sparse vectors in a query.
struct QueryDimensions {
    std::vector<std::uint32_t> all;

    void add(const model::VectorValue& vector) {
        if (const auto* sparse = std::get_if<model::SparseVector>(&vector))
            all.insert(all.end(), sparse->indices.begin(), sparse->indices.end());
    }
    void operator()(const model::ExampleScore& score) {
        for (const auto& example : score.positive)
            add(example);
        for (const auto& example : score.negative)
            add(example);
    }
    void operator()(const model::ContextScore& score) {
        if (score.target) add(*score.target);
        for (const auto& pair : score.pairs) {
            add(pair.positive);
            add(pair.negative);
        }
    }
    void operator()(const model::FeedbackScore& score) {
        add(score.target);
        for (const auto& item : score.items)
            add(item.example);
    }
    void operator()(const auto& /*ranking without vectors*/) {}
};

/// Returns the dimensions sorted and without duplicates.
std::vector<std::uint32_t> dimensions_of(const model::QueryRequest& query) {
    QueryDimensions dimensions;
    if (query.nearest) dimensions.add(std::get<model::VectorValue>(query.nearest->target));
    std::visit(dimensions, query.ranking);
    auto& all = dimensions.all;
    std::sort(all.begin(), all.end());
    all.erase(std::unique(all.begin(), all.end()), all.end());
    return std::move(all);
}

}  // namespace

std::optional<model::QueryRequest> statistics_request(const model::CollectionParams& params,
                                                      const model::QueryRequest& query) {
    model::QueryRequest request;
    if (std::holds_alternative<model::TextScore>(query.ranking)) {
        request.ranking = query.ranking;
    } else {
        const auto sparse = params.sparse_vectors.find(query.using_vector);
        if (sparse == params.sparse_vectors.end() || !sparse->second.uses_idf())
            return std::nullopt;
        model::SparseVector terms;
        terms.indices = dimensions_of(query);
        if (terms.indices.empty()) return std::nullopt;
        terms.values.assign(terms.indices.size(), 1.0F);
        request.nearest = model::NearestQuery{model::VectorValue(std::move(terms))};
    }
    request.using_vector = query.using_vector;
    request.params.idf_corpus = query.params.idf_corpus;
    return request;
}

}  // namespace qdrantd::collection
