// SPDX-License-Identifier: Apache-2.0
#include "segment/search/idf_weights.hpp"

#include <algorithm>
#include <cmath>

namespace qdrantd::segment {

Result<IdfWeights> IdfWeights::of(ReadContext& read, const SparseVectorColumn& column,
                                  const model::QueryRequest& request) {
    IdfWeights weights(column);
    if (request.statistics) {
        weights.request_statistics_ = &*request.statistics;
        weights.points_ = request.statistics->documents;
        return weights;
    }
    const auto& corpus = request.params.idf_corpus;
    if (!corpus || !column.uses_idf()) return weights;
    weights.points_ = 0;
    auto& counts = weights.corpus_.emplace();
    PointFilter filter(read, &*corpus);
    QD_TRY(filter.each_match([&](Slot slot) {
        if (!column.has(slot)) return;
        ++weights.points_;
        counts.add(column.row(slot));
    }));
    return weights;
}

std::uint64_t IdfWeights::frequency_of(std::uint32_t dimension) const {
    if (request_statistics_ != nullptr) return request_statistics_->frequency_of(dimension);
    return corpus_ ? corpus_->of(dimension) : column_->count(dimension);
}

model::TermStatistics IdfWeights::statistics(std::vector<std::uint32_t> dimensions) const {
    std::sort(dimensions.begin(), dimensions.end());
    model::TermStatistics result;
    result.documents = points_;
    for (const auto dimension : dimensions) {
        if (const auto frequency = frequency_of(dimension); frequency > 0)
            result.frequencies.push_back({dimension, frequency});
    }
    return result;
}

model::SparseVector IdfWeights::weigh(model::SparseVector query) const {
    if (!column_->uses_idf()) return query;
    const auto points = static_cast<float>(points_);
    for (std::size_t i = 0; i < query.indices.size(); ++i) {
        const auto frequency = static_cast<float>(frequency_of(query.indices[i]));
        // The two counts are not read atomically, so the difference can be negative.
        const auto others = std::max(points - frequency, 0.0F);
        query.values[i] *= std::log((others + 0.5F) / (frequency + 0.5F) + 1.0F);
    }
    return query;
}

}  // namespace qdrantd::segment
