// SPDX-License-Identifier: Apache-2.0
// The plan of a query tree: which steps ask the shards, and which are worked out from the answers
// of earlier ones (spec search.md §2). How to use: resolve ids and models first (references.hpp),
// then make_plan(), and run the steps in their order or as their sources allow. Pure. Thread
// safety: values. Errors: classes and texts of search.md §1.3.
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

/// The shards rank the points that pass the filter; with sources, the points of those.
struct ShardQueryStep {
    model::QueryRequest request;
};
/// The same for candidates, from which diverse ones are picked.
struct MmrStep {
    model::QueryRequest candidates;  // with their vectors
    float diversity = 0.5F;
};
struct FusionStep {
    model::FusionInput fusion;
};
struct FormulaStep {
    std::shared_ptr<const model::Formula> formula;
};
/// Some of the sources' points: those with the lowest model::sample_hash().
struct SampleStep {
    std::uint64_t seed = 0;
};

struct Step {
    std::vector<std::size_t> sources;  // places of earlier steps, in the order of the prefetches
    std::variant<ShardQueryStep, MmrStep, FusionStep, FormulaStep, SampleStep> work;
    /// What is kept of the result; of ShardQueryStep they are in the request.
    std::optional<float> score_threshold;  // that score is kept, too
    std::uint64_t offset = 0;
    std::uint64_t limit = 10;
};

struct Plan {
    std::vector<Step> steps;  // the last one gives the answer
    /// What the answer shows of its points; shards that give the answer show it themselves.
    model::PayloadSelector with_payload;
    model::VectorSelector with_vector;
    /// Points that no step may find.
    model::IdsByShardKey excluded;

    [[nodiscard]] bool shards_fetch_fields() const {
        return std::holds_alternative<ShardQueryStep>(steps.back().work);
    }
};

/// `excluded`: points that no step may find, in any order. `seed`: of random samples.
/// REQUIRES: every input is a vector.
Result<Plan> make_plan(model::Query query, std::vector<model::PointKey> excluded,
                       std::uint64_t seed);

/// A limit and what is skipped before it, both from clients.
inline std::uint64_t saturating_sum(std::uint64_t a, std::uint64_t b) {
    return a > UINT64_MAX - b ? UINT64_MAX : a + b;
}
inline std::uint64_t saturating_product(std::uint64_t a, std::uint64_t b) {
    return b != 0 && a > UINT64_MAX / b ? UINT64_MAX : a * b;
}

}  // namespace qdrantd::query
