// SPDX-License-Identifier: Apache-2.0
// The handler for GET /collections/{c}/optimizations, which covers the local shards. Each shard has
// one segment whose graphs grow in place, and remembers the optimizations that have ended since it
// was opened.
#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/redaction.hpp>

#include "api/rest/codec/decode_common.hpp"
#include "api/rest/handlers/routes.hpp"
#include "api/rest/http/query_params.hpp"
#include "api/rest/json/json_text.hpp"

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
bool is_running(const cluster::ShardOptimizationInfo& shard) { return shard.info.optimizing; }

std::string segment_json(const model::PointId& id, std::uint64_t points) {
    return fmt::format(R"({{"uuid":"{}","points_count":{}}})", id.to_string(), points);
}
std::string shard_json(const cluster::ShardOptimizationInfo& shard) {
    return segment_json(shard.id, shard.info.points);
}

/// Appends an array of the shards that `matches` selects.
template <typename Predicate, typename ToJson>
void append_matching_shards(std::string& out, const ShardOptimizations& shards, Predicate matches,
                            ToJson to_json) {
    out.push_back('[');
    bool first = true;
    for (const auto& shard : shards) {
        if (!matches(shard)) continue;
        if (!std::exchange(first, false)) out.push_back(',');
        out += to_json(shard);
    }
    out.push_back(']');
}

void append_outcome(std::string& out, const model::Optimization& optimization) {
    if (optimization.end == model::Optimization::End::kDone) {
        out += R"("done")";
        return;
    }
    out +=
        optimization.end == model::Optimization::End::kFailed ? R"({"error":)" : R"({"cancelled":)";
    append_json_string(out, redact_paths(optimization.reason));
    out.push_back('}');
}

void append_completed_optimization(std::string& out, const model::PointId& segment,
                                   const model::Optimization& optimization) {
    const bool is_vacuum = optimization.kind == model::Optimization::Kind::kVacuum;
    out += fmt::format(R"({{"uuid":"{}","optimizer":"{}","status":)", optimization.id.to_string(),
                       is_vacuum ? "vacuum" : kOptimizer);
    append_outcome(out, optimization);
    out += fmt::format(R"(,"segments":[{}],"progress":{{"name":"{}","started_at":)",
                       segment_json(segment, optimization.points), kProgress);
    append_timestamp(out, optimization.started_micros);
    out += R"(,"finished_at":)";
    append_timestamp(out, optimization.ended_micros);
    out += R"(,"duration_sec":)";
    append_f64(out,
               static_cast<double>(optimization.ended_micros - optimization.started_micros) / 1e6);
    out += fmt::format(R"(,"done":{0},"total":{0}}}}})", optimization.indexed_vectors);
}

/// Appends the completed optimizations of all shards, newest first.
void append_completed(std::string& out, const ShardOptimizations& shards, std::uint64_t limit) {
    std::vector<std::pair<const model::PointId*, const model::Optimization*>> ended;
    for (const auto& shard : shards) {
        for (const auto& optimization : shard.info.optimizations)
            ended.emplace_back(&shard.id, &optimization);
    }
    std::stable_sort(ended.begin(), ended.end(), [](const auto& a, const auto& b) {
        return a.second->ended_micros > b.second->ended_micros;
    });
    if (ended.size() > limit) ended.resize(limit);
    out.push_back('[');
    for (std::size_t i = 0; i < ended.size(); ++i) {
        if (i > 0) out.push_back(',');
        append_completed_optimization(out, *ended[i].first, *ended[i].second);
    }
    out.push_back(']');
}

void append_optimizations(std::string& out, const ShardOptimizations& shards,
                          const RequestedLists& lists) {
    std::uint64_t queued = 0;
    std::uint64_t queued_points = 0;
    for (const auto& shard : shards) {
        if (!is_queued(shard)) continue;
        ++queued;
        queued_points += shard.info.points;
    }
    out += fmt::format(R"({{"summary":{{"queued_optimizations":{},"queued_segments":{},)"
                       R"("queued_points":{},"idle_segments":{}}},"running":)",
                       queued, queued, queued_points,
                       std::count_if(shards.begin(), shards.end(), is_idle));
    append_matching_shards(out, shards, is_running, [](const auto& shard) {
        return fmt::format(
            R"({{"uuid":"{}","optimizer":"{}","status":"optimizing","segments":[{}],"progress":)"
            R"({{"name":"{}","done":{},"total":{}}}}})",
            shard.id.to_string(), kOptimizer, shard_json(shard), kProgress,
            shard.info.indexed_vectors, shard.info.indexed_vectors + shard.info.pending_vectors);
    });
    if (lists.queued) {
        out += R"(,"queued":)";
        append_matching_shards(out, shards, is_queued, [](const auto& shard) {
            return fmt::format(R"({{"optimizer":"{}","segments":[{}]}})", kOptimizer,
                               shard_json(shard));
        });
    }
    if (lists.completed) {
        out += R"(,"completed":)";
        append_completed(out, shards, lists.completed_limit);
    }
    if (lists.idle) {
        out += R"(,"idle_segments":)";
        append_matching_shards(out, shards, is_idle, shard_json);
    }
    out.push_back('}');
}

void optimizations(const Services& services, Request& request, Responder responder) {
    const auto lists = parse_requested_lists(request);
    if (!lists.ok()) return responder.reject(lists.error());
    services.collections.shard_optimizations(
        std::move(request.params[0]), Deadline::after(std::chrono::seconds(10)),
        [lists = *lists,
         responder = std::move(responder)](const Result<ShardOptimizations>& shards) mutable {
            if (!shards.ok()) return responder.error(shards.error());
            responder.ok([&](std::string& out) { append_optimizations(out, *shards, lists); });
        });
}

}  // namespace

void add_optimization_routes(Router& router, const Services& services) {
    add_route(router, services, Method::kGet, "/collections/{collection_name}/optimizations",
              optimizations);
}

}  // namespace qdrantd::rest
