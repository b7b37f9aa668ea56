// SPDX-License-Identifier: Apache-2.0
#include "collection/local/rate_limits.hpp"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

namespace qdrantd::collection {

namespace {

struct ExplicitPointCount {
    std::optional<std::uint64_t> operator()(const model::UpsertPoints& upsert) const {
        return upsert.points.size();
    }
    std::optional<std::uint64_t> operator()(const model::UpdateVectors& update) const {
        return update.points.size();
    }
    std::optional<std::uint64_t> operator()(const model::DeleteVectors& removal) const {
        if (removal.filter) return std::nullopt;
        return removal.ids ? removal.ids->size() : 0;
    }
    std::optional<std::uint64_t> operator()(const auto& operation) const {
        const auto* ids = std::get_if<std::vector<model::PointId>>(&operation.selector);
        if (ids == nullptr) return std::nullopt;
        return ids->size();
    }
};

struct SelectorFilter {
    const model::Filter* operator()(const model::UpsertPoints&) const { return nullptr; }
    const model::Filter* operator()(const model::UpdateVectors&) const { return nullptr; }
    const model::Filter* operator()(const model::DeleteVectors& removal) const {
        return removal.filter ? &*removal.filter : nullptr;
    }
    const model::Filter* operator()(const auto& operation) const {
        return std::get_if<model::Filter>(&operation.selector);
    }
};

/// A multivector costs one token per vector, a sparse vector one per 64 indices.
std::uint64_t vector_cost(const model::VectorValue& vector) {
    constexpr std::uint64_t kIndicesPerToken = 64;
    if (const auto* multi = std::get_if<model::MultiVector>(&vector))
        return multi->values.size() / std::max(multi->dimension, 1U);
    if (const auto* sparse = std::get_if<model::SparseVector>(&vector))
        return (sparse->indices.size() + kIndicesPerToken - 1) / kIndicesPerToken;
    return 1;
}

struct RankingCost {
    std::uint64_t operator()(const model::ExampleScore& score) const {
        std::uint64_t cost = 0;
        for (const auto* examples : {&score.positive, &score.negative}) {
            for (const auto& example : *examples)
                cost += vector_cost(example);
        }
        return cost;
    }
    std::uint64_t operator()(const model::ContextScore& score) const {
        std::uint64_t cost = score.target ? vector_cost(*score.target) : 0;
        for (const auto& pair : score.pairs)
            cost += vector_cost(pair.positive) + vector_cost(pair.negative);
        return cost;
    }
    std::uint64_t operator()(const model::FeedbackScore& score) const {
        auto cost = vector_cost(score.target);
        for (const auto& item : score.items)
            cost += vector_cost(item.example);
        return cost;
    }
    std::uint64_t operator()(const auto& /*without_vectors*/) const { return 0; }
};

struct ReadCost {
    std::uint64_t operator()(const model::QueryRequest& query) const { return query_cost(query); }
    /// The IDF corpus filter may read every payload before the query that follows meets the rate
    /// limit. Without that filter, the charge of the query covers this read.
    std::uint64_t operator()(const TermStatisticsRequest& request) const {
        return model::count_conditions(request.query.params.idf_corpus);
    }
    std::uint64_t operator()(const model::RetrieveRequest& request) const {
        return request.ids.size();
    }
    std::uint64_t operator()(InfoRequest /*request*/) const { return 0; }
    std::uint64_t operator()(SizesRequest /*request*/) const { return 0; }
    std::uint64_t operator()(const auto& request) const {
        return 1 + model::count_conditions(request.filter);
    }
};

}  // namespace

TokenBucket::TokenBucket(std::uint64_t per_minute, TimePoint now)
    : per_minute_(per_minute), tokens_(static_cast<double>(per_minute)), refilled_(now) {}

Status TokenBucket::take(std::uint64_t tokens, TimePoint now, const char* kind) {
    if (tokens > per_minute_) {
        return Error{ErrorCode::kRateLimited,
                     fmt::format("{} rate limit exceeded, request larger than rate limiter "
                                 "capacity, please try to split your request",
                                 kind)};
    }
    const auto capacity = static_cast<double>(per_minute_);
    const auto per_second = capacity / 60;
    const std::chrono::duration<double> elapsed = now - refilled_;
    tokens_ = std::min(capacity, tokens_ + elapsed.count() * per_second);
    refilled_ = now;
    const auto needed = static_cast<double>(tokens);
    if (tokens_ >= needed) {
        tokens_ -= needed;
        return {};
    }
    const auto seconds =
        static_cast<std::uint32_t>(std::max(1.0, std::ceil((needed - tokens_) / per_second)));
    return Error{ErrorCode::kRateLimited,
                 fmt::format("{} rate limit exceeded: Operation requires {} tokens but only {:.1f} "
                             "were available. Retry after {}s",
                             kind, tokens, tokens_, seconds),
                 seconds};
}

void RateLimits::Limiter::set(std::optional<std::uint64_t> per_minute, TimePoint now) {
    if (bucket && per_minute == bucket->per_minute()) return;
    bucket.reset();
    if (per_minute) bucket.emplace(*per_minute, now);
}

void RateLimits::set(const model::StrictMode& limits) {
    const std::lock_guard lock(mutex_);
    const auto now = clock_.now();
    reads_.set(limits.enabled ? limits.read_rate_limit : std::nullopt, now);
    writes_.set(limits.enabled ? limits.write_rate_limit : std::nullopt, now);
    reads_limited_ = reads_.bucket.has_value();
    writes_limited_ = writes_.bucket.has_value();
}

Status RateLimits::charge_read(std::uint64_t tokens) {
    if (!reads_limited_.load(std::memory_order_relaxed)) return {};
    const std::lock_guard lock(mutex_);
    if (!reads_.bucket) return {};
    return reads_.bucket->take(tokens, clock_.now(), "Read");
}

Status RateLimits::charge_write(std::uint64_t tokens) {
    if (!writes_limited_.load(std::memory_order_relaxed)) return {};
    const std::lock_guard lock(mutex_);
    if (!writes_.bucket) return {};
    return writes_.bucket->take(tokens, clock_.now(), "Write");
}

std::uint64_t query_cost(const model::QueryRequest& request) {
    const auto* target =
        request.nearest ? std::get_if<model::VectorValue>(&request.nearest->target) : nullptr;
    const auto vectors =
        target != nullptr ? vector_cost(*target) : std::visit(RankingCost{}, request.ranking);
    return std::max<std::uint64_t>(vectors, 1) + model::count_conditions(request.filter);
}

std::uint64_t read_cost(const ShardRequest& request) { return std::visit(ReadCost{}, request); }

std::optional<std::uint64_t> explicit_point_count(const model::UpdateOperation& operation) {
    const auto count = std::visit(ExplicitPointCount{}, operation);
    if (!count) return std::nullopt;
    return std::max<std::uint64_t>(*count, 1);
}

const model::Filter* selector_filter(const model::UpdateOperation& operation) {
    return std::visit(SelectorFilter{}, operation);
}

}  // namespace qdrantd::collection
