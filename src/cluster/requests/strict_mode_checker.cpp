// SPDX-License-Identifier: Apache-2.0
#include "cluster/requests/strict_mode_checker.hpp"

#include <algorithm>

#include <qdrantd/query/formula.hpp>
#include <qdrantd/query/plan.hpp>
#include <qdrantd/query/references.hpp>

namespace qdrantd::cluster {

namespace {

bool searches_vectors(const model::QueryInput& query) {
    return std::holds_alternative<model::NearestInput>(query) ||
           std::holds_alternative<model::RecommendInput>(query) ||
           std::holds_alternative<model::DiscoverInput>(query) ||
           std::holds_alternative<model::FeedbackInput>(query);
}

Status check_formula_fields(const model::StrictModeContext& context,
                            const model::Formula& formula) {
    const auto inputs = query::formula_inputs(formula);
    for (const auto& field : inputs.fields)
        QD_TRY(model::check_field_use(context, *field.key, field.use));
    for (const auto* condition : inputs.conditions)
        QD_TRY(model::check_count(context, {*condition, false}));
    return {};
}

Status check_stage(const model::StrictModeContext& context, const model::QueryStage& stage,
                   std::uint64_t limit) {
    model::QueryRequest request;
    request.using_vector = stage.using_vector;
    request.filter = stage.filter;
    request.params = stage.params;
    request.limit = limit;
    // A stage with prefetches only rescores their few results, which is not a vector search.
    if (stage.query && searches_vectors(*stage.query) && stage.prefetch.empty())
        request.nearest.emplace();
    QD_TRY(model::check_query_stage(context, request));
    if (!stage.query) return {};
    const auto* formula = std::get_if<std::shared_ptr<const model::Formula>>(&*stage.query);
    return formula != nullptr ? check_formula_fields(context, **formula) : Status();
}

}  // namespace

StrictModeChecker::StrictModeChecker(const collection::Collection& collection)
    : limits_(collection.strict_mode()) {
    if (!limits_) return;
    config_ = collection.config();
    schema_ = collection.schema();
}

Status StrictModeChecker::check_stages(const model::QueryStage& root,
                                       std::uint64_t multiplier) const {
    const auto context = this->context();
    return query::for_each_stage(root, [&](const model::QueryStage& stage) {
        const auto limit =
            &stage == &root ? query::saturating_product(root.limit, multiplier) : stage.limit;
        return check_stage(context, stage, limit);
    });
}

Status StrictModeChecker::check_request(const std::vector<model::Query>& queries) const {
    QD_TRY(model::check_batch_size(*limits_, queries.size()));
    for (const auto& query : queries)
        QD_TRY(check_stages(query.root, 1));
    return {};
}

Status StrictModeChecker::check_request(const model::GroupsQuery& query) const {
    QD_TRY(check_stages(query.query.root, query.group_size));
    return model::check_field_use(context(), query.group_by, model::FieldUsage::kGroups);
}

Status StrictModeChecker::check_request(const model::MatrixRequest& request) const {
    model::QueryStage sample;
    sample.filter = request.filter;
    sample.limit = query::saturating_product(request.limit, request.sample);
    return check_stages(sample, 1);
}

Status StrictModeChecker::check_request(const model::FacetRequest& request) const {
    model::QueryStage values;
    values.filter = request.filter;
    values.limit = request.limit;
    values.params.exact = request.exact;
    return check_stages(values, 1);
}

Status StrictModeChecker::check_request(const model::ScrollRequest& request) const {
    return model::check_scroll(context(), request);
}

Status StrictModeChecker::check_request(const model::CountRequest& request) const {
    return model::check_count(context(), request);
}

Status StrictModeChecker::check_request(
    const std::vector<model::UpdateOperation>& operations) const {
    for (const auto& operation : operations)
        QD_TRY(model::check_update(context(), operation));
    return {};
}

Status StrictModeChecker::check_timeout(std::optional<std::uint64_t> timeout_sec) const {
    if (!limits_) return {};
    return model::check_timeout(*limits_, timeout_sec);
}

std::shared_ptr<const model::StrictMode> StrictModeChecker::growth_limits(
    const std::vector<model::UpdateOperation>& operations) const {
    if (!limits_) return nullptr;
    const bool any = std::any_of(operations.begin(), operations.end(), [&](const auto& operation) {
        return model::is_subject_to_size_limits(*limits_, operation);
    });
    return any ? limits_ : nullptr;
}

}  // namespace qdrantd::cluster
