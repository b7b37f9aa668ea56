// SPDX-License-Identifier: Apache-2.0
// The handler for GET /collections/{c}/optimizations, which covers the local shards. Each shard has
// one segment whose graphs grow in place, and remembers the optimizations that have ended since it
// was opened.
#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/redaction.hpp>

#include "api/rest/codec/collection/encode_collection.hpp"
#include "api/rest/codec/decode_common.hpp"
#include "api/rest/handlers/routes.hpp"
#include "api/rest/http/query_params.hpp"

namespace qdrantd::rest {

namespace {

using ShardOptimizations = std::vector<cluster::ShardOptimizationInfo>;

constexpr std::string_view kOptimizer = "indexing";
constexpr std::string_view kProgress = "vectors in graphs";
constexpr std::uint64_t kDefaultCompletedLimit = 16;

struct RequestedLists {
    bool queued = false, idle = false, completed = false;
    std::uint64_t completed_limit = kDefaultCompletedLimit;
};

Result<RequestedLists> parse_requested_lists(const Request& request) {
    RequestedLists lists;
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    std::string_view rest = params.find("with").value_or("");
    while (!rest.empty()) {
        auto word = rest.substr(0, rest.find(','));
        rest.remove_prefix(std::min(rest.size(), word.size() + 1));
        word.remove_prefix(std::min(word.size(), word.find_first_not_of(' ')));
        word = word.substr(0, word.find_last_not_of(' ') + 1);
        if (word.empty()) continue;
        if (word == "queued") {
            lists.queued = true;
        } else if (word == "idle_segments") {
            lists.idle = true;
        } else if (word == "completed") {
            lists.completed = true;
        } else {
            return Error{ErrorCode::kBadRequest,
                         fmt::format("Unknown field in 'with' parameter: {}", word)};
        }
    }
    QD_ASSIGN(const auto limit, params.number("completed_limit"));
    lists.completed_limit = limit.value_or(kDefaultCompletedLimit);
    return lists;
}

bool is_queued(const cluster::ShardOptimizationInfo& shard) {
    return !shard.info.optimizing && shard.info.pending_vectors > 0;
}
bool is_idle(const cluster::ShardOptimizationInfo& shard) {
    return !shard.info.optimizing && shard.info.pending_vectors == 0;
}
void append_segment_summary(JsonWriter& out, const model::PointId& id, std::uint64_t points) {
    out.value({{"uuid", id.to_string()}, {"points_count", points}});
}

/// Adds the list of the segments of an optimization, which always has one entry.
void append_segments(JsonWriter& out, const model::PointId& id, std::uint64_t points) {
    out.key("segments").begin_array();
    append_segment_summary(out, id, points);
    out.end_array();
}

void append_if_running(JsonWriter& out, const cluster::ShardOptimizationInfo& shard) {
    const auto& info = shard.info;
    if (!info.optimizing) return;
    out.begin_object(
        {{"uuid", shard.id.to_string()}, {"optimizer", kOptimizer}, {"status", "optimizing"}});
    append_segments(out, shard.id, info.points);
    out.member("progress", {{"name", kProgress},
                            {"done", info.indexed_vectors},
                            {"total", info.indexed_vectors + info.pending_vectors}});
    out.end_object();
}

void append_if_queued(JsonWriter& out, const cluster::ShardOptimizationInfo& shard) {
    if (!is_queued(shard)) return;
    out.begin_object({{"optimizer", kOptimizer}});
    append_segments(out, shard.id, shard.info.points);
    out.end_object();
}

void append_if_idle(JsonWriter& out, const cluster::ShardOptimizationInfo& shard) {
    if (is_idle(shard)) append_segment_summary(out, shard.id, shard.info.points);
}

void append_completed_optimization(JsonWriter& out, const model::PointId& segment,
                                   const model::Optimization& optimization) {
    const bool is_vacuum = optimization.kind == model::Optimization::Kind::kVacuum;
    const auto micros = optimization.ended_micros - optimization.started_micros;
    out.begin_object(
        {{"uuid", optimization.id.to_string()}, {"optimizer", is_vacuum ? "vacuum" : kOptimizer}});
    append_optimization_outcome(out.key("status"), optimization);
    append_segments(out, segment, optimization.points);
    out.member("progress", {{"name", kProgress},
                            {"started_at", JsonTimestamp{optimization.started_micros}},
                            {"finished_at", JsonTimestamp{optimization.ended_micros}},
                            {"duration_sec", static_cast<double>(micros) / 1e6},
                            {"done", optimization.indexed_vectors},
                            {"total", optimization.indexed_vectors}});
    out.end_object();
}

/// Appends the completed optimizations of all shards, newest first.
void append_completed(JsonWriter& out, const ShardOptimizations& shards, std::uint64_t limit) {
    std::vector<std::pair<const model::PointId*, const model::Optimization*>> ended;
    for (const auto& shard : shards) {
        for (const auto& optimization : shard.info.optimizations)
            ended.emplace_back(&shard.id, &optimization);
    }
    std::stable_sort(ended.begin(), ended.end(), [](const auto& a, const auto& b) {
        return a.second->ended_micros > b.second->ended_micros;
    });
    if (ended.size() > limit) ended.resize(limit);
    out.begin_array();
    for (const auto& [segment, optimization] : ended)
        append_completed_optimization(out, *segment, *optimization);
    out.end_array();
}

void append_optimizations(JsonWriter& out, const ShardOptimizations& shards,
                          const RequestedLists& lists) {
    std::uint64_t queued = 0;
    std::uint64_t queued_points = 0;
    for (const auto& shard : shards) {
        if (!is_queued(shard)) continue;
        ++queued;
        queued_points += shard.info.points;
    }
    out.begin_object();
    out.member("summary",
               {{"queued_optimizations", queued},
                {"queued_segments", queued},
                {"queued_points", queued_points},
                {"idle_segments", std::count_if(shards.begin(), shards.end(), is_idle)}});
    out.key("running").array(shards, append_if_running);
    if (lists.queued) out.key("queued").array(shards, append_if_queued);
    if (lists.completed) append_completed(out.key("completed"), shards, lists.completed_limit);
    if (lists.idle) out.key("idle_segments").array(shards, append_if_idle);
    out.end_object();
}

void optimizations(const Services& services, Request& request, Responder responder) {
    const auto lists = parse_requested_lists(request);
    if (!lists.ok()) return responder.reject(lists.error());
    services.collections.shard_optimizations(
        std::move(request.params[0]), Deadline::after(std::chrono::seconds(10)),
        [lists = *lists,
         responder = std::move(responder)](const Result<ShardOptimizations>& shards) mutable {
            if (!shards.ok()) return responder.error(shards.error());
            responder.ok([&](JsonWriter& out) { append_optimizations(out, *shards, lists); });
        });
}

}  // namespace

void add_optimization_routes(Router& router, const Services& services) {
    add_route(router, services, Method::kGet, "/collections/{collection_name}/optimizations",
              optimizations);
}

}  // namespace qdrantd::rest
