// SPDX-License-Identifier: Apache-2.0
// GET /collections/{c}/optimizations (spec data.md §2.8): the shards of this peer. Each has one
// segment, whose graphs grow in place, and remembers what has ended since it was opened.
#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/redaction.hpp>

#include "api/rest/codec/decode_common.hpp"
#include "api/rest/json/json_text.hpp"
#include "api/rest/http/query_params.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

using Works = std::vector<cluster::ShardOptimizationInfo>;

constexpr std::string_view kOptimizer = "indexing";
constexpr std::string_view kProgress = "vectors in graphs";
constexpr std::uint64_t kCompletedUsual = 16;

struct WantedLists {
    bool queued = false, idle = false, completed = false;
    std::uint64_t completed_limit = kCompletedUsual;
};

Result<WantedLists> wanted_lists(const Request& request) {
    WantedLists lists;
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
    lists.completed_limit = limit.value_or(kCompletedUsual);
    return lists;
}

bool is_queued(const cluster::ShardOptimizationInfo& work) {
    return !work.info.optimizing && work.info.pending_vectors > 0;
}
bool is_idle(const cluster::ShardOptimizationInfo& work) {
    return !work.info.optimizing && work.info.pending_vectors == 0;
}
bool is_running(const cluster::ShardOptimizationInfo& work) { return work.info.optimizing; }

std::string shown_segment(const model::PointId& id, std::uint64_t points) {
    return fmt::format(R"({{"uuid":"{}","points_count":{}}})", id.to_string(), points);
}
std::string shown_shard(const cluster::ShardOptimizationInfo& work) {
    return shown_segment(work.id, work.info.points);
}

/// Of the works that `belongs` picks.
template <typename Belongs, typename Show>
void append_works(std::string& out, const Works& works, Belongs belongs, Show show) {
    out.push_back('[');
    bool first = true;
    for (const auto& work : works) {
        if (!belongs(work)) continue;
        if (!std::exchange(first, false)) out.push_back(',');
        out += show(work);
    }
    out.push_back(']');
}

void append_end(std::string& out, const model::Optimization& one) {
    if (one.end == model::Optimization::End::kDone) {
        out += R"("done")";
        return;
    }
    out += one.end == model::Optimization::End::kFailed ? R"({"error":)" : R"({"cancelled":)";
    append_json_string(out, redact_paths(one.reason));
    out.push_back('}');
}

void append_ended(std::string& out, const model::PointId& segment, const model::Optimization& one) {
    const bool is_vacuum = one.kind == model::Optimization::Kind::kVacuum;
    out += fmt::format(R"({{"uuid":"{}","optimizer":"{}","status":)", one.id.to_string(),
                       is_vacuum ? "vacuum" : kOptimizer);
    append_end(out, one);
    out += fmt::format(R"(,"segments":[{}],"progress":{{"name":"{}","started_at":)",
                       shown_segment(segment, one.points), kProgress);
    append_timestamp(out, one.started_micros);
    out += R"(,"finished_at":)";
    append_timestamp(out, one.ended_micros);
    out += R"(,"duration_sec":)";
    append_f64(out, static_cast<double>(one.ended_micros - one.started_micros) / 1e6);
    out += fmt::format(R"(,"done":{0},"total":{0}}}}})", one.indexed_vectors);
}

/// Of all shards, the newest first.
void append_completed(std::string& out, const Works& works, std::uint64_t limit) {
    std::vector<std::pair<const model::PointId*, const model::Optimization*>> ended;
    for (const auto& work : works) {
        for (const auto& one : work.info.optimizations)
            ended.emplace_back(&work.id, &one);
    }
    std::stable_sort(ended.begin(), ended.end(), [](const auto& a, const auto& b) {
        return a.second->ended_micros > b.second->ended_micros;
    });
    if (ended.size() > limit) ended.resize(limit);
    out.push_back('[');
    for (std::size_t i = 0; i < ended.size(); ++i) {
        if (i > 0) out.push_back(',');
        append_ended(out, *ended[i].first, *ended[i].second);
    }
    out.push_back(']');
}

void append_optimizations(std::string& out, const Works& works, const WantedLists& lists) {
    std::uint64_t queued = 0;
    std::uint64_t queued_points = 0;
    for (const auto& work : works) {
        if (!is_queued(work)) continue;
        ++queued;
        queued_points += work.info.points;
    }
    out += fmt::format(R"({{"summary":{{"queued_optimizations":{},"queued_segments":{},)"
                       R"("queued_points":{},"idle_segments":{}}},"running":)",
                       queued, queued, queued_points,
                       std::count_if(works.begin(), works.end(), is_idle));
    append_works(out, works, is_running, [](const auto& work) {
        return fmt::format(
            R"({{"uuid":"{}","optimizer":"{}","status":"optimizing","segments":[{}],"progress":)"
            R"({{"name":"{}","done":{},"total":{}}}}})",
            work.id.to_string(), kOptimizer, shown_shard(work), kProgress,
            work.info.indexed_vectors, work.info.indexed_vectors + work.info.pending_vectors);
    });
    if (lists.queued) {
        out += R"(,"queued":)";
        append_works(out, works, is_queued, [](const auto& work) {
            return fmt::format(R"({{"optimizer":"{}","segments":[{}]}})", kOptimizer,
                               shown_shard(work));
        });
    }
    if (lists.completed) {
        out += R"(,"completed":)";
        append_completed(out, works, lists.completed_limit);
    }
    if (lists.idle) {
        out += R"(,"idle_segments":)";
        append_works(out, works, is_idle, shown_shard);
    }
    out.push_back('}');
}

void optimizations(const Services& services, Request& request, Responder responder) {
    const auto lists = wanted_lists(request);
    if (!lists.ok()) return responder.reject(lists.error());
    services.collections.shard_optimizations(
        std::move(request.params[0]), Deadline::after(std::chrono::seconds(10)),
        [lists = *lists, responder = std::move(responder)](const Result<Works>& works) mutable {
            if (!works.ok()) return responder.error(works.error());
            responder.ok([&](std::string& out) { append_optimizations(out, *works, lists); });
        });
}

}  // namespace

void add_optimization_routes(Router& router, const Services& services) {
    add_route(router, services, Method::kGet, "/collections/{collection_name}/optimizations",
              optimizations);
}

}  // namespace qdrantd::rest
