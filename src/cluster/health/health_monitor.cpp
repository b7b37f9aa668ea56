// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/health_monitor.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/cluster/calls/peer_method.hpp>
#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/consensus/report.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kHealthProbeTimeout = std::chrono::milliseconds(1500);
/// How long a request waits for a check, which includes the timeout of the other peers.
constexpr Duration kHealthRequestTimeout = std::chrono::milliseconds(1900);
constexpr std::size_t kHealthRequestsMax = 1000;
constexpr std::size_t kFindingsListedMax = 1000;

constexpr PeerMethod<NoFields, PeerDiagnostics> kHealthMethod{CallKind::kHealth};

std::string summary_of(const ClusterHealth& health, bool clustered) {
    if (health.verdict == Severity::kInfo) {
        return clustered ? "All peers are responding, and every shard has all its replicas."
                         : "All collections can be used.";
    }
    const auto more = health.found() - 1;
    const auto& worst = health.findings.front().message;
    if (more == 0) return worst;
    return fmt::format("{} There {}.", worst,
                       more == 1 ? "is 1 more finding" : fmt::format("are {} more findings", more));
}

}  // namespace

void HealthMonitor::register_handlers(CallTable& table) {
    kHealthMethod.serve_inline(table, [this](PeerId, NoFields) -> Result<PeerDiagnostics> {
        const std::lock_guard lock(mutex_);
        if (own_diagnostics_) return *own_diagnostics_;
        return Error{ErrorCode::kUnavailable, "this peer has only just started"};
    });
}

void HealthMonitor::stop() {
    loop_.stop();
    std::unique_lock lock(mutex_);
    stopped_ = true;
    auto waiting = std::exchange(waiting_, {});
    lock.unlock();
    for (auto& reply : waiting)
        reply(executor_stopped());
}

void HealthMonitor::check_now(Reply<ClusterHealthPtr> reply) {
    std::unique_lock lock(mutex_);
    if (stopped_ || waiting_.size() >= kHealthRequestsMax) {
        lock.unlock();
        return reply(Error{ErrorCode::kUnavailable,
                           "too many health requests are waiting, or the server is stopping", 1});
    }
    // A hung disk can block the check, so fall back to the last result.
    auto fallback = last_ ? Result<ClusterHealthPtr>(last_)
                          : Error{ErrorCode::kTimeout, "the health check of this peer timed out"};
    waiting_.push_back(TimedReply<ClusterHealthPtr>::make(
        std::move(reply), Deadline::after(kHealthRequestTimeout), std::move(fallback)));
    if (!check_running_) loop_.run_within();
}

ClusterHealthPtr HealthMonitor::last() const {
    const std::lock_guard lock(mutex_);
    return last_;
}

void HealthMonitor::run_check() {
    std::unique_lock lock(mutex_);
    check_running_ = true;
    lock.unlock();
    const PeerView own{.responsive = true, .diagnostics = local_probe_.run_check()};
    lock.lock();
    own_diagnostics_ = own.diagnostics;
    lock.unlock();
    auto views = loop_.wait<Views>([&](Reply<Views> reply) {
        probe_peers({{deps_.cluster.self, own}}, std::move(reply));
    });
    if (!views.ok()) return;  // the monitor is stopping

    auto inputs = make_inputs(*views);
    const auto now = SystemClock::instance().now();
    if (inputs.has_leader) leader_seen_at_ = now;
    inputs.leaderless_for = now - leader_seen_at_;
    if (deps_.backup_findings) inputs.backup_findings = deps_.backup_findings();
    const auto health = summarize(inputs);

    lock.lock();
    check_running_ = false;
    last_ = health;
    views_ = std::make_shared<const Views>(*std::move(views));
    auto waiting = std::exchange(waiting_, {});
    lock.unlock();
    for (auto& reply : waiting)
        reply(health);
}

/// Older versions send only the report that `GET /cluster/telemetry` shows, and no diagnostics.
void HealthMonitor::probe_peers(Views views, Reply<Views> reply) const {
    const auto& cluster = deps_.cluster;
    if (cluster.is_standalone()) return reply(std::move(views));
    const auto status = cluster.consensus->status();
    views[cluster.self].uri = status.identity.uri;
    views[cluster.self].report = consensus::make_report(status, deps_.version);
    const auto metadata = cluster.log->published();
    std::vector<PeerId> callable;
    for (const auto& [peer, uri] : metadata->state.peers()) {
        if (peer == cluster.self) continue;
        views[peer].uri = uri;
        if (cluster.calls == nullptr) continue;
        views[peer].connection_refused = cluster.calls->connection_refused(peer);
        callable.push_back(peer);
    }
    // The two callbacks write different fields of entries that already exist.
    const auto shared = std::make_shared<Views>(std::move(views));
    const auto both = Gather<bool>::make(
        2, [shared, reply = std::move(reply)](const auto&) mutable { reply(std::move(*shared)); });
    const auto until = Deadline::after(kHealthProbeTimeout);
    cluster.request_reports(
        metadata->state, until,
        [shared, part = both->part(0)](const Result<PeerReports>& reports) mutable {
            for (const auto& [peer, report] : *reports) {
                shared->at(peer).responsive = report.ok();
                if (report.ok()) shared->at(peer).report = *report;
            }
            part(true);
        });
    kHealthMethod.broadcast(cluster.calls, callable, {}, until,
                            [shared, part = both->part(1)](auto responses) mutable {
                                for (auto& [peer, result] : responses) {
                                    if (result.ok())
                                        shared->at(peer).diagnostics = *std::move(result);
                                }
                                part(true);
                            });
}

HealthInputs HealthMonitor::make_inputs(Views views) const {
    const auto& cluster = deps_.cluster;
    HealthInputs inputs;
    inputs.self = cluster.self;
    inputs.metadata = cluster.log->published();
    inputs.peers = std::move(views);
    if (cluster.is_standalone()) return inputs;
    const auto& state = inputs.metadata->state;
    inputs.clustered = true;
    inputs.removed = cluster.is_removed();
    inputs.has_leader = cluster.consensus->status().leader != PeerId();
    // Drop the peers that have left since the last check.
    std::erase_if(inputs.peers, [&](const auto& entry) {
        return entry.first != cluster.self && !state.peers().contains(entry.first);
    });
    inputs.degraded_primaries = {false};
    if (deps_.directory == nullptr) return inputs;
    inputs.degraded_primaries = {deps_.degraded_primaries, deps_.directory->has_timestamps()};
    if (deps_.placement.autopilot && !PlacementLabels::of(state).paused)
        inputs.repair_delay = deps_.placement.grace;
    return inputs;
}

ClusterHealthPtr HealthMonitor::summarize(const HealthInputs& inputs) {
    auto health = std::make_shared<ClusterHealth>();
    health->peer = inputs.self;
    health->checked = SystemClock::instance().wall_micros();
    health->peers = inputs.peers.size();
    for (const auto& [peer, view] : inputs.peers) {
        if (!view.responsive) health->unresponsive.push_back(peer);
    }
    health->findings = evaluate_cluster_health(inputs);
    finding_tracker_.stamp(health->findings, health->checked);
    for (const auto& finding : health->findings) {
        ++health->counts[static_cast<std::size_t>(finding.kind)];
        if (const auto& replicas = finding.replicas)
            health->replicas_missing +=
                replicas->desired - std::min(replicas->serving, replicas->desired);
    }
    if (const auto& own = inputs.peers.at(inputs.self).diagnostics) {
        health->resources = {own->disk_bytes, own->disk_free, own->memory_bytes, own->memory_free};
    }
    if (!health->findings.empty()) health->verdict = health->findings.front().severity;
    if (health->findings.size() > kFindingsListedMax) health->findings.resize(kFindingsListedMax);
    health->summary = summary_of(*health, inputs.clustered);
    return health;
}

std::optional<ReplicaProblem> HealthMonitor::corruption_of(PeerId peer, std::uint64_t uid,
                                                           ShardId shard) const {
    const std::lock_guard lock(mutex_);
    if (!views_) return std::nullopt;
    const auto view = views_->find(peer);
    if (view == views_->end() || !view->second.diagnostics) return std::nullopt;
    for (const auto& problem : view->second.diagnostics->problems) {
        if (problem.kind == ReplicaProblem::Kind::kCorrupt && problem.shard.uid == uid &&
            problem.shard.shard == shard)
            return problem;
    }
    return std::nullopt;
}

std::vector<Finding> HealthMonitor::collection_findings(const std::string& name) const {
    std::shared_ptr<const Views> last_views;
    {
        const std::lock_guard lock(mutex_);
        last_views = views_;
    }
    if (!last_views) return {};
    auto views = *last_views;
    for (auto& [peer, view] : views) {
        const auto* calls = deps_.cluster.calls;
        if (peer != deps_.cluster.self && calls != nullptr && calls->connection_refused(peer))
            view.responsive = false;
    }
    const auto inputs = make_inputs(std::move(views));
    const auto record = inputs.metadata->state.collection(name);
    if (!record || inputs.removed) return {};
    return evaluate_collection_health(inputs, name, *record);
}

}  // namespace qdrantd::cluster
