// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/health_monitor.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/consensus/report.hpp>

namespace qdrantd::cluster {

namespace {

/// How long a request waits for a check, which includes the timeout of the other peers.
constexpr Duration kHealthRequestTimeout = std::chrono::milliseconds(1900);
constexpr std::size_t kHealthRequestsMax = 1000;
constexpr std::size_t kFindingsListedMax = 1000;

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

HealthMonitor::HealthMonitor(Dependencies dependencies)
    : deps_(std::move(dependencies)),
      local_probe_(deps_.own),
      leader_seen_at_(SystemClock::instance().now()),
      pool_({.name = "health", .threads = 1, .queue_capacity = 16}) {}

void HealthMonitor::register_handlers(CallTable& table) {
    table.serve(CallKind::kHealth,
                [this](PeerId, const std::string&, Deadline, Reply<std::string> reply) {
                    std::string encoded;
                    {
                        const std::lock_guard lock(mutex_);
                        encoded = encoded_diagnostics_;
                    }
                    if (!encoded.empty()) return reply(std::move(encoded));
                    reply(Error{ErrorCode::kUnavailable, "this peer has only just started"});
                });
}

void HealthMonitor::stop() {
    std::vector<Reply<ClusterHealthPtr>> waiting;
    {
        const std::lock_guard lock(mutex_);
        stopped_ = true;
        waiting.swap(waiting_);
        Timer::instance().cancel(timer_);
    }
    pool_.stop();
    for (auto& reply : waiting)
        reply(Error{ErrorCode::kUnavailable, "the server is stopping"});
}

void HealthMonitor::ask(Reply<ClusterHealthPtr> reply) {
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
    lock.unlock();
    schedule_check();
}

ClusterHealthPtr HealthMonitor::last() const {
    const std::lock_guard lock(mutex_);
    return last_;
}

void HealthMonitor::schedule_check() {
    {
        const std::lock_guard lock(mutex_);
        if (stopped_ || std::exchange(check_running_, true)) return;
    }
    // There is only one task at a time, so the pool rejects it only after it has stopped.
    ignore_result(pool_.post([this] { run_check(); }), "the monitor has stopped");
}

void HealthMonitor::run_check() {
    auto diagnostics = local_probe_.run_check();
    {
        const std::lock_guard lock(mutex_);
        encoded_diagnostics_ = encode(diagnostics);
    }
    Views views;
    auto& own = views[deps_.self];
    own.responsive = true;
    own.diagnostics = std::move(diagnostics);
    std::vector<std::pair<PeerId, std::string>> others;
    if (deps_.consensus != nullptr) {
        const auto status = deps_.consensus->status();
        own.uri = status.identity.uri;
        own.report = consensus::make_report(status, deps_.version);
        const auto published = deps_.log->published();
        for (const auto& [peer, uri] : published->state.peers()) {
            if (peer != deps_.self) others.emplace_back(peer, uri);
        }
    }
    if (others.empty()) return finish_check(views);
    auto gather = Gather<PeerView>::make(
        others.size(), [weak = weak_from_this(), views = std::move(views),
                        others](Result<std::vector<PeerView>> probed) mutable {
            for (std::size_t i = 0; i < others.size(); ++i)
                views.emplace(others[i].first, std::move((*probed)[i]));
            const auto self = weak.lock();
            if (!self) return;
            auto* monitor = self.get();
            // The raw pointer is safe, because the monitor stops its pool before it is destroyed.
            ignore_result(monitor->pool_.post([monitor, views = std::move(views)] {
                monitor->finish_check(views);
            }),
                          "the monitor has stopped");
        });
    const auto until = Deadline::after(deps_.peer_timeout);
    for (std::size_t i = 0; i < others.size(); ++i)
        probe_peer(others[i].first, others[i].second, until, gather->part(i));
}

/// Older versions send only the report that `GET /cluster/telemetry` shows, and no diagnostics.
void HealthMonitor::probe_peer(PeerId peer, const std::string& uri, Deadline until,
                               Reply<PeerView> reply) {
    PeerView peer_view;
    peer_view.uri = uri;
    peer_view.connection_refused = deps_.calls != nullptr && deps_.calls->connection_refused(peer);
    auto gather = Gather<PeerView>::make(
        2, [reply = std::move(reply)](Result<std::vector<PeerView>> results) mutable {
            auto view = std::move((*results)[0]);
            view.diagnostics = std::move((*results)[1].diagnostics);
            reply(std::move(view));
        });
    deps_.transport->request_report(
        peer, until,
        [peer_view, part = TimedReply<PeerView>::make(gather->part(0), until, peer_view)](
            Result<consensus::PeerReport> report) mutable {
            peer_view.responsive = report.ok();
            if (report.ok()) peer_view.report = *std::move(report);
            part(std::move(peer_view));
        });
    auto on_diagnostics = TimedReply<PeerView>::make(gather->part(1), until, peer_view);
    if (deps_.calls == nullptr) return on_diagnostics(std::move(peer_view));
    deps_.calls->call(peer, CallKind::kHealth, std::string(), until,
                      [peer_view, on_diagnostics = std::move(on_diagnostics)](
                          const Result<std::string>& response) mutable {
                          auto diagnostics = response.ok()
                                                 ? decode_peer_diagnostics(*response)
                                                 : Result<PeerDiagnostics>(response.error());
                          if (diagnostics.ok()) peer_view.diagnostics = *std::move(diagnostics);
                          on_diagnostics(std::move(peer_view));
                      });
}

HealthInputs HealthMonitor::make_inputs(Views views) const {
    HealthInputs inputs;
    inputs.self = deps_.self;
    inputs.metadata = deps_.log->published();
    inputs.peers = std::move(views);
    if (deps_.consensus == nullptr) return inputs;
    inputs.clustered = true;
    inputs.degraded_primaries =
        deps_.degraded_primaries ? deps_.degraded_primaries() : DegradedWritePolicy{false};
    // Drop the peers that have left since the last check.
    const auto& members = inputs.metadata->state.peers();
    std::erase_if(inputs.peers, [&](const auto& entry) {
        return entry.first != deps_.self && !members.contains(entry.first);
    });
    if (deps_.repair_delay) inputs.repair_delay = deps_.repair_delay(inputs.metadata->state);
    inputs.removed = inputs.metadata->state.removed_peers().contains(deps_.self) ||
                     deps_.transport->rejected_as_removed();
    inputs.has_leader = deps_.consensus->status().leader != PeerId();
    return inputs;
}

void HealthMonitor::finish_check(const Views& views) {
    auto inputs = make_inputs(views);
    const auto now = SystemClock::instance().now();
    if (inputs.has_leader) leader_seen_at_ = now;
    inputs.leaderless_for = now - leader_seen_at_;
    if (deps_.backup_findings) inputs.backup_findings = deps_.backup_findings();
    const auto health = summarize(inputs);
    std::vector<Reply<ClusterHealthPtr>> waiting;
    {
        const std::lock_guard lock(mutex_);
        check_running_ = false;
        last_ = health;
        views_ = std::make_shared<const Views>(views);
        waiting.swap(waiting_);
        if (!stopped_) {
            Timer::instance().cancel(timer_);
            timer_ = Timer::instance().after(deps_.interval, [weak = weak_from_this()] {
                if (const auto self = weak.lock()) self->schedule_check();
            });
        }
    }
    for (auto& reply : waiting)
        reply(health);
}

ClusterHealthPtr HealthMonitor::summarize(const HealthInputs& inputs) {
    auto health = std::make_shared<ClusterHealth>();
    health->peer = deps_.self;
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
                replicas->wanted - std::min(replicas->there, replicas->wanted);
    }
    if (const auto& own = inputs.peers.at(inputs.self).diagnostics) {
        health->room = {own->disk_bytes, own->disk_free, own->memory_bytes, own->memory_free};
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
        const bool down =
            peer != deps_.self && deps_.calls != nullptr && deps_.calls->connection_refused(peer);
        view.responsive = view.responsive && !down;
    }
    const auto inputs = make_inputs(std::move(views));
    const auto record = inputs.metadata->state.collection(name);
    if (!record || inputs.removed) return {};
    return evaluate_collection_health(inputs, name, *record);
}

}  // namespace qdrantd::cluster
