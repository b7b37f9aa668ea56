// SPDX-License-Identifier: Apache-2.0
#include "collection/read/query_fan_out.hpp"

#include <algorithm>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/collection/query_merge.hpp>

#include "collection/read/shard_key_tagging.hpp"
#include "collection/read/statistics_request.hpp"

namespace qdrantd::collection {

namespace {

using ShardHits = std::vector<model::ScoredPoint>;

/// A selector with a fallback may resolve to another key from one stage of a query to the next, so
/// a stage over known points goes to the keys where they were found.
Result<std::vector<ShardId>> shards_in_scope(const ShardMap& shard_map,
                                             const model::ShardKeySelector& selector,
                                             const PointScope& scope) {
    if (!selector.fallback || !scope.only) return shard_map.for_read(selector);
    model::ShardKeySelector found_in;
    for (const auto& [key, ids] : *scope.only) {
        if (key) found_in.keys.push_back(*key);
    }
    return shard_map.for_read(found_in.empty() ? selector : found_in);
}

/// True if the target's request differs from that of the other targets.
bool needs_own_request(const QueryTarget& target, const model::QueryRequest& request) {
    return !target.must.empty() || !target.must_not.empty() ||
           std::holds_alternative<model::SampleOrder>(request.ranking);
}

SharedRequest request_for(const QueryTarget& target, model::QueryRequest request) {
    if (!target.must.empty() || !target.must_not.empty()) {
        auto& filter = request.filter ? *request.filter : request.filter.emplace();
        filter.must.insert(filter.must.end(), target.must.begin(), target.must.end());
        filter.must_not.insert(filter.must_not.end(), target.must_not.begin(),
                               target.must_not.end());
    }
    if (auto* sample = std::get_if<model::SampleOrder>(&request.ranking))
        sample->seed = model::sample_seed(sample->seed, target.key);
    return share_request(std::move(request));
}

void query_target(const QueryTarget& target, SharedRequest request, ReadOptions options,
                  Reply<ShardHits> reply) {
    const auto* key = target.key ? &*target.key : nullptr;
    target.shard->read(std::move(request), std::move(options),
                       tag_with_shard_key(key, typed_reply(std::move(reply))));
}

void query_and_merge(const std::vector<QueryTarget>& targets, model::QueryRequest request,
                     HitOrder order, ReadOptions options, Reply<ShardHits> reply) {
    const auto searched = static_cast<std::size_t>(
        std::count_if(targets.begin(), targets.end(),
                      [](const QueryTarget& candidate) { return candidate.searched; }));
    // Several shards are better searched in parallel than one by one on the calling thread.
    options.may_run_inline = options.may_run_inline && searched == 1;
    const auto offset = std::exchange(request.offset, 0);
    const auto limit = request.limit;
    // Each shard also returns the hits that the offset skips. The sum saturates, because clients
    // may send any limit.
    request.limit = limit > UINT64_MAX - offset ? UINT64_MAX : limit + offset;
    const auto gather =
        Gather<ShardHits>::make(searched, [reply = std::move(reply), order, offset,
                                           limit](Result<std::vector<ShardHits>> parts) mutable {
            if (!parts.ok()) return reply(std::move(parts).error());
            reply(merge_hits(std::move(*parts), order, offset, limit));
        });
    const auto shared = share_request(std::move(request));
    const auto& query = std::get<model::QueryRequest>(*shared);
    std::size_t index = 0;
    for (const auto& target : targets) {
        if (!target.searched) continue;
        query_target(target, needs_own_request(target, query) ? request_for(target, query) : shared,
                     options, gather->part(index++));
    }
}

/// Collects the term statistics of all targets, and then has them all score with the sum. If a peer
/// of an older version cannot take part, every shard scores with its own statistics instead.
class TwoPhaseQuery : public std::enable_shared_from_this<TwoPhaseQuery> {
  public:
    TwoPhaseQuery(std::vector<QueryTarget> targets, model::QueryRequest request, HitOrder order,
                  ReadOptions options, Reply<ShardHits> reply)
        : targets_(std::move(targets)),
          request_(std::move(request)),
          order_(order),
          options_(std::move(options)),
          reply_(std::move(reply)) {}

    void start(const SharedRequest& terms) {
        const auto gather = Gather<model::TermStatistics>::make(
            targets_.size(),
            [self = shared_from_this()](const Result<std::vector<model::TermStatistics>>& parts) {
                if (!parts.ok()) return self->fail(parts.error());
                self->query_with(*parts);
            });
        auto options = options_;
        options.report = nullptr;  // the report of a stage has one entry for each shard
        for (std::size_t i = 0; i < targets_.size(); ++i)
            targets_[i].shard->read(terms, options, typed_reply(gather->part(i)));
    }

  private:
    void query_with(const std::vector<model::TermStatistics>& parts) {
        auto request = request_;
        auto& sum = request.statistics.emplace();
        for (const auto& part : parts)
            sum.add(part);
        query_and_merge(targets_, std::move(request), order_, options_,
                        [self = shared_from_this()](Result<ShardHits> hits) {
                            if (!hits.ok()) return self->fail(hits.error());
                            self->reply_(std::move(hits));
                        });
    }

    void fail(const Error& error) {
        if (error.code != ErrorCode::kUnsupported) return reply_(error);
        query_and_merge(targets_, request_, order_, options_, std::move(reply_));
    }

    const std::vector<QueryTarget> targets_;
    const model::QueryRequest request_;
    const HitOrder order_;
    const ReadOptions options_;
    Reply<ShardHits> reply_;
};

}  // namespace

Result<std::vector<QueryTarget>> query_targets(
    const ShardMap& shard_map, const std::map<ShardId, std::shared_ptr<ShardClient>>& shards,
    const model::ShardKeySelector& selector, const PointScope& scope) {
    QD_ASSIGN(const auto ids, shards_in_scope(shard_map, selector, scope));
    std::vector<QueryTarget> targets;
    targets.reserve(ids.size());
    for (const auto id : ids) {
        auto& target = targets.emplace_back();
        target.shard = shards.at(id);
        if (const auto* key = shard_map.key_of(id)) target.key = *key;
        if (scope.only) {
            const auto only = scope.only->find(target.key);
            target.searched = only != scope.only->end();
            if (!target.searched) continue;
            target.must.emplace_back(model::HasIdCondition{only->second});
        }
        if (const auto excluded = scope.excluded.find(target.key); excluded != scope.excluded.end())
            target.must_not.emplace_back(model::HasIdCondition{excluded->second});
        // During resharding a shard also holds points that belong to other shards.
        if (auto ownership = shard_map.ownership_filter(id))
            target.must.emplace_back(model::SubFilter{std::move(ownership)});
    }
    return targets;
}

void fan_out_query(const model::CollectionParams& params, std::vector<QueryTarget> targets,
                   model::QueryRequest request, ReadOptions options, Reply<ShardHits> reply) {
    if (targets.size() == 1 && targets.front().searched && request.offset == 0)
        return query_target(targets.front(), request_for(targets.front(), std::move(request)),
                            std::move(options), std::move(reply));
    const auto order = hit_order(params, request);
    auto terms = targets.size() > 1 ? statistics_request(params, request) : std::nullopt;
    if (!terms)
        return query_and_merge(targets, std::move(request), order, std::move(options),
                               std::move(reply));
    std::make_shared<TwoPhaseQuery>(std::move(targets), std::move(request), order,
                                    std::move(options), std::move(reply))
        ->start(share_request(TermStatisticsRequest{*std::move(terms)}));
}

}  // namespace qdrantd::collection
