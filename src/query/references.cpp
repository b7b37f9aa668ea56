// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/references.hpp>

namespace qdrantd::query {

namespace {

using model::VectorInput;

/// Calls `visit_input` for each input of a query of any kind.
struct InputVisit {
    const std::function<Status(VectorInput&)>& visit_input;

    Status operator()(model::NearestInput& query) const { return visit_input(query.vector); }
    Status operator()(model::RecommendInput& query) const {
        QD_TRY(visit_all(query.positive));
        return visit_all(query.negative);
    }
    Status operator()(model::DiscoverInput& query) const {
        if (query.target) QD_TRY(visit_input(*query.target));
        for (auto& pair : query.pairs) {
            QD_TRY(visit_input(pair.positive));
            QD_TRY(visit_input(pair.negative));
        }
        return {};
    }
    Status operator()(model::FeedbackInput& query) const {
        QD_TRY(visit_input(query.target));
        for (auto& item : query.items)
            QD_TRY(visit_input(item.example));
        return {};
    }
    Status operator()(auto& /*without vectors*/) const { return {}; }

  private:
    [[nodiscard]] Status visit_all(std::vector<VectorInput>& inputs) const {
        for (auto& input : inputs)
            QD_TRY(visit_input(input));
        return {};
    }
};

bool is_id(const VectorInput& input) { return std::holds_alternative<model::PointId>(input); }

}  // namespace

Status for_each_input(model::QueryStage& stage, const InputVisitor& visit) {
    if (stage.query) {
        const std::function<Status(VectorInput&)> visit_input = [&](VectorInput& input) {
            return visit(stage, input);
        };
        QD_TRY(std::visit(InputVisit{visit_input}, *stage.query));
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
