// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/references.hpp>

namespace qdrantd::query {

namespace {

using model::VectorInput;

/// Calls `one` for the vectors of a query of each kind.
struct InputVisit {
    const std::function<Status(VectorInput&)>& one;

    Status operator()(model::NearestInput& query) const { return one(query.vector); }
    Status operator()(model::RecommendInput& query) const {
        QD_TRY(all(query.positive));
        return all(query.negative);
    }
    Status operator()(model::DiscoverInput& query) const {
        if (query.target) QD_TRY(one(*query.target));
        for (auto& pair : query.pairs) {
            QD_TRY(one(pair.positive));
            QD_TRY(one(pair.negative));
        }
        return {};
    }
    Status operator()(model::FeedbackInput& query) const {
        QD_TRY(one(query.target));
        for (auto& item : query.items)
            QD_TRY(one(item.example));
        return {};
    }
    Status operator()(auto& /*without vectors*/) const { return {}; }

  private:
    [[nodiscard]] Status all(std::vector<VectorInput>& inputs) const {
        for (auto& input : inputs)
            QD_TRY(one(input));
        return {};
    }
};

bool is_id(const VectorInput& input) { return std::holds_alternative<model::PointId>(input); }

}  // namespace

Status for_each_input(model::QueryStage& stage, const InputVisitor& visit) {
    if (stage.query) {
        const std::function<Status(VectorInput&)> one = [&](VectorInput& input) {
            return visit(stage, input);
        };
        QD_TRY(std::visit(InputVisit{one}, *stage.query));
    }
    for (auto& prefetch : stage.prefetch)
        QD_TRY(for_each_input(prefetch, visit));
    return {};
}

void drop_unresolved_ids(model::QueryStage& stage) {
    if (stage.query) {
        if (auto* recommend = std::get_if<model::RecommendInput>(&*stage.query)) {
            std::erase_if(recommend->positive, is_id);
            std::erase_if(recommend->negative, is_id);
        }
        if (auto* discover = std::get_if<model::DiscoverInput>(&*stage.query)) {
            if (discover->target && is_id(*discover->target)) discover->target.reset();
            std::erase_if(discover->pairs, [](const auto& pair) {
                return is_id(pair.positive) || is_id(pair.negative);
            });
        }
    }
    for (auto& prefetch : stage.prefetch)
        drop_unresolved_ids(prefetch);
}

Status for_each_stage(const model::QueryStage& stage,
                  const std::function<Status(const model::QueryStage&)>& visit) {
    QD_TRY(visit(stage));
    for (const auto& prefetch : stage.prefetch)
        QD_TRY(for_each_stage(prefetch, visit));
    return {};
}

}  // namespace qdrantd::query
