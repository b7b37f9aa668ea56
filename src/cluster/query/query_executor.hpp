// SPDX-License-Identifier: Apache-2.0
// Runs the plan of one query on a collection. Every step merges the responses of all shards, so the
// result does not depend on the number of shards (decision 0022).
// Thread safety: free functions; replies are called on any thread.
// Errors: those of the shards and of the steps; kTimeout after the deadline; kUnavailable if the
// workers' queue is full.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/query/plan.hpp>

namespace qdrantd::cluster {

using Hits = std::vector<model::ScoredPoint>;

/// The collection that a query runs on, and the options for it.
struct QueryContext {
    CollectionRegistry::CollectionPtr target;
    collection::ReadOptions options;
    Executor* workers = nullptr;  // runs CPU-heavy steps that involve no shard
    /// Receives an entry for every stage. May be null.
    std::shared_ptr<model::RequestReport> report = {};
    std::size_t query = 0;  // the index of the query in its batch

    /// Returns the options for a shard request that is reported under the stage `name`.
    [[nodiscard]] collection::ReadOptions stage(std::string_view name) const {
        auto stage_options = options;
        if (report) stage_options.report = report->stage(std::string(name), query);
        return stage_options;
    }
};

/// Replies with the hits of the last step, including the payload and vectors that the plan selects.
/// A plan with a single shard request costs no more than that request.
void run_plan(const QueryContext& context, query::Plan plan, Reply<Hits> reply);

/// Adds payloads and vectors to hits. Points that have been deleted since the search are omitted.
void attach_payloads_and_vectors(const QueryContext& context,
                                 const model::PayloadSelector& with_payload,
                                 const model::VectorSelector& with_vector, Hits hits,
                                 Reply<Hits> reply);

}  // namespace qdrantd::cluster
