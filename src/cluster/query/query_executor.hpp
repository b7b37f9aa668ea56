// SPDX-License-Identifier: Apache-2.0
// Runs the plan of one query on a collection. Every step is put together here from the answers of
// all shards, so that equal requests get equal answers however many shards there are
// (docs/decisions/0022-query-stages-over-all-shards.md). How to use: run_plan(). Thread safety:
// free functions; replies come on any thread. Errors: those of the shards and of the steps;
// kTimeout past the deadline; kUnavailable when the workers' queue is full.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/query/plan.hpp>

namespace qdrantd::cluster {

using Hits = std::vector<model::ScoredPoint>;

/// Where a query runs.
struct QueryContext {
    CollectionRegistry::CollectionPtr target;
    collection::ReadOptions options;
    Executor* workers = nullptr;  // for what takes time and asks no shard
    /// Told of every stage; null: nobody asks.
    std::shared_ptr<model::RequestReport> report = {};
    std::size_t query = 0;  // place in the request

    /// Options for a question of a stage of that name.
    [[nodiscard]] collection::ReadOptions stage(std::string_view name) const {
        auto own = options;
        if (report) own.report = report->stage(std::string(name), query);
        return own;
    }
};

/// The hits of the last step, with the payload and the vectors that the plan shows. Of a plan with
/// one question to the shards it costs no more than that.
void run_plan(const QueryContext& place, query::Plan plan, Reply<Hits> reply);

/// Adds payloads and vectors to hits. Points that have gone since they were found are left out.
void attach_payloads_and_vectors(const QueryContext& place, const model::PayloadSelector& with_payload,
                 const model::VectorSelector& with_vector, Hits hits, Reply<Hits> reply);

}  // namespace qdrantd::cluster
