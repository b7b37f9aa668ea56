// SPDX-License-Identifier: Apache-2.0
// Turns a query tree into a plan: steps that query the shards, and steps that are computed from the
// results of earlier steps. Resolve point ids and inference objects first (references.hpp), call
// make_plan(), then run the steps in order or as soon as their sources have finished.
//
// Thread safety: plain values and pure functions.
// Errors: kBadRequest and kBadInput with Qdrant's messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/point_key.hpp>
#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::query {

/// The shards rank the points that match the filter or, if the step has sources, their results.
struct ShardQueryStep {
    model::QueryRequest request;
};
/// The shards return candidates, from which MMR selects.
struct MmrStep {
    model::QueryRequest candidates;  // also returns the vectors
    float diversity = 0.5F;
};
struct FusionStep {
    model::FusionInput fusion;
};
struct FormulaStep {
    std::shared_ptr<const model::Formula> formula;
};
/// Samples the results of the sources by keeping those with the lowest model::sample_hash().
struct SampleStep {
    std::uint64_t seed = 0;
};

struct Step {
    std::vector<std::size_t> sources;  // indexes of earlier steps, in prefetch order
    std::variant<ShardQueryStep, MmrStep, FusionStep, FormulaStep, SampleStep> work;
    /// These trim the result. A ShardQueryStep has them in its request.
    std::optional<float> score_threshold;  // inclusive
    std::uint64_t offset = 0;
    std::uint64_t limit = 10;
};

struct Plan {
    std::vector<Step> steps;  // the last step produces the response
    /// The fields to return. If the last step is a ShardQueryStep, its request has them instead.
    model::PayloadSelector with_payload;
    model::VectorSelector with_vector;
    /// Points that no step may return.
    model::IdsByShardKey excluded;

    [[nodiscard]] bool shards_fetch_fields() const {
        return std::holds_alternative<ShardQueryStep>(steps.back().work);
    }
};

/// `excluded` lists the points that no step may return, in any order. `seed` drives random
/// sampling.
/// REQUIRES: every input has been resolved to a vector.
Result<Plan> make_plan(model::Query query, std::vector<model::PointKey> excluded,
                       std::uint64_t seed);

/// Adds values such as a limit and an offset, which come from clients and may overflow.
inline std::uint64_t saturating_sum(std::uint64_t a, std::uint64_t b) {
    return a > UINT64_MAX - b ? UINT64_MAX : a + b;
}
inline std::uint64_t saturating_product(std::uint64_t a, std::uint64_t b) {
    return b != 0 && a > UINT64_MAX / b ? UINT64_MAX : a * b;
}

}  // namespace qdrantd::query
