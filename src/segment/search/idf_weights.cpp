// SPDX-License-Identifier: Apache-2.0
#include "segment/search/idf_weights.hpp"

#include <algorithm>
#include <cmath>

namespace qdrantd::segment {

Result<IdfWeights> IdfWeights::of(const Segment::Impl& segment, const ReadView& view,
                                  const SparseVectorColumn& field, const model::QueryRequest& request,
                                  DeadlineCheck& deadline) {
    IdfWeights weights(field);
    if (request.statistics) {
        weights.given_ = &*request.statistics;
        weights.points_ = request.statistics->documents;
        return weights;
    }
    const auto& corpus = request.params.idf_corpus;
    if (!corpus || !field.uses_idf()) return weights;
    weights.points_ = 0;
    auto& counts = weights.corpus_.emplace();
    PointFilter filter(segment, view, *corpus, deadline);
    QD_TRY(filter.each_match(view.slots(), [&](Slot slot) {
        if (!field.has(slot)) return;
        ++weights.points_;
        counts.add(field.row(slot));
    }));
    return weights;
}

std::uint64_t IdfWeights::frequency_of(std::uint32_t dimension) const {
    if (given_ != nullptr) return given_->frequency_of(dimension);
    return corpus_ ? corpus_->of(dimension) : field_->count(dimension);
}

model::TermStatistics IdfWeights::statistics(std::vector<std::uint32_t> dimensions) const {
    std::sort(dimensions.begin(), dimensions.end());
    model::TermStatistics all;
    all.documents = points_;
    for (const auto dimension : dimensions) {
        if (const auto holders = frequency_of(dimension); holders > 0)
            all.frequencies.push_back({dimension, holders});
    }
    return all;
}

model::SparseVector IdfWeights::weigh(model::SparseVector query) const {
    if (!field_->uses_idf()) return query;
    const auto points = static_cast<float>(points_);
    for (std::size_t i = 0; i < query.indices.size(); ++i) {
        const auto holders = static_cast<float>(frequency_of(query.indices[i]));
        // A point may come or go between the two numbers.
        const auto others = std::max(points - holders, 0.0F);
        query.values[i] *= std::log((others + 0.5F) / (holders + 0.5F) + 1.0F);
    }
    return query;
}

}  // namespace qdrantd::segment
