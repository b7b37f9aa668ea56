// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/health_monitor.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/consensus/report.hpp>

namespace qdrantd::cluster {

namespace {

/// Of an answer, with what the other peers may take of it.
constexpr Duration kAskTime = std::chrono::milliseconds(1900);
constexpr std::size_t kAskersMax = 1000;
constexpr std::size_t kListedMax = 1000;

std::string summary_of(const ClusterHealth& health, bool clustered) {
    if (health.verdict == Severity::kInfo) {
        return clustered ? "All peers answer, and every shard has all its copies."
                         : "All collections can be used.";
    }
    const auto more = health.found() - 1;
    const auto& worst = health.findings.front().message;
    if (more == 0) return worst;
    return fmt::format("{} There {} more.", worst,
                       more == 1 ? "is 1 finding" : fmt::format("are {} findings", more));
}

}  // namespace

HealthMonitor::HealthMonitor(Dependencies parts)
    : deps_(std::move(parts)),
      local_probe_(deps_.own),
      leader_seen_at_(SystemClock::instance().now()),
      pool_({.name = "health", .threads = 1, .queue_capacity = 16}) {}

void HealthMonitor::register_handlers(CallTable& table) {
    table.serve(CallKind::kHealth,
                [this](PeerId, const std::string&, Deadline, Reply<std::string> reply) {
                    std::string told;
                    {
                        const std::lock_guard lock(mutex_);
                        told = encoded_diagnostics_;
                    }
                    if (!told.empty()) return reply(std::move(told));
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
    if (stopped_ || waiting_.size() >= kAskersMax) {
        lock.unlock();
        return reply(Error{ErrorCode::kUnavailable, "too many ask, or the server is stopping", 1});
    }
    // A disk that does not answer holds up a look.
    auto late = last_ ? Result<ClusterHealthPtr>(last_)
                      : Error{ErrorCode::kTimeout, "this peer could not be looked at"};
    waiting_.push_back(TimedReply<ClusterHealthPtr>::make(
        std::move(reply), Deadline::after(kAskTime), std::move(late)));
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
    // One task at a time: it is refused only when the pool has ended.
    ignore_result(pool_.post([this] { run_check(); }), "nobody waits any more");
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
        const auto now = deps_.log->published();
        for (const auto& [peer, uri] : now->state.peers()) {
            if (peer != deps_.self) others.emplace_back(peer, uri);
        }
    }
    if (others.empty()) return finish_check(views);
    auto gather = Gather<PeerView>::make(
        others.size(), [weak = weak_from_this(), views = std::move(views),
                        others](Result<std::vector<PeerView>> responsive) mutable {
            for (std::size_t i = 0; i < others.size(); ++i)
                views.emplace(others[i].first, std::move((*responsive)[i]));
            const auto self = weak.lock();
            if (!self) return;
            auto* watch = self.get();
            // Its pool ends before it does.
            ignore_result(
                watch->pool_.post([watch, views = std::move(views)] { watch->finish_check(views); }),
                "nobody waits any more");
        });
    const auto until = Deadline::after(deps_.peer_timeout);
    for (std::size_t i = 0; i < others.size(); ++i)
        probe_peer(others[i].first, others[i].second, until, gather->part(i));
}

/// Older versions tell only what GET /cluster/telemetry shows.
void HealthMonitor::probe_peer(PeerId peer, const std::string& uri, Deadline until,
                           Reply<PeerView> reply) {
    PeerView unresponsive;
    unresponsive.uri = uri;
    unresponsive.connection_refused = deps_.calls != nullptr && deps_.calls->connection_refused(peer);
    auto gather = Gather<PeerView>::make(
        2, [reply = std::move(reply)](Result<std::vector<PeerView>> both) mutable {
            auto view = std::move((*both)[0]);
            view.diagnostics = std::move((*both)[1].diagnostics);
            reply(std::move(view));
        });
    deps_.transport->request_report(
        peer, until,
        [unresponsive, part = TimedReply<PeerView>::make(gather->part(0), until, unresponsive)](
            Result<consensus::PeerReport> report) mutable {
            unresponsive.responsive = report.ok();
            if (report.ok()) unresponsive.report = *std::move(report);
            part(std::move(unresponsive));
        });
    auto told = TimedReply<PeerView>::make(gather->part(1), until, unresponsive);
    if (deps_.calls == nullptr) return told(std::move(unresponsive));
    deps_.calls->call(peer, CallKind::kHealth, std::string(), until,
                       [unresponsive, told = std::move(told)](const Result<std::string>& answer) mutable {
                           auto diagnostics = answer.ok() ? decode_peer_diagnostics(*answer)
                                                        : Result<PeerDiagnostics>(answer.error());
                           if (diagnostics.ok()) unresponsive.diagnostics = *std::move(diagnostics);
                           told(std::move(unresponsive));
                       });
}

HealthInputs HealthMonitor::make_inputs(Views views) const {
    HealthInputs inputs;
    inputs.self = deps_.self;
    inputs.metadata = deps_.log->published();
    inputs.peers = std::move(views);
    if (deps_.consensus == nullptr) return inputs;
    inputs.clustered = true;
    inputs.degraded_primaries = deps_.degraded_primaries ? deps_.degraded_primaries() : DegradedWritePolicy{false};
    // Who left since the last look.
    const auto& members = inputs.metadata->state.peers();
    std::erase_if(inputs.peers, [&](const auto& one) {
        return one.first != deps_.self && !members.contains(one.first);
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
            health->replicas_missing += replicas->wanted - std::min(replicas->there, replicas->wanted);
    }
    if (const auto& own = inputs.peers.at(inputs.self).diagnostics) {
        health->room = {own->disk_bytes, own->disk_free, own->memory_bytes, own->memory_free};
    }
    if (!health->findings.empty()) health->verdict = health->findings.front().severity;
    if (health->findings.size() > kListedMax) health->findings.resize(kListedMax);
    health->summary = summary_of(*health, inputs.clustered);
    return health;
}

std::optional<ReplicaProblem> HealthMonitor::corruption_of(PeerId peer, std::uint64_t uid,
                                                      ShardId shard) const {
    const std::lock_guard lock(mutex_);
    if (!views_) return std::nullopt;
    const auto view = views_->find(peer);
    if (view == views_->end() || !view->second.diagnostics) return std::nullopt;
    for (const auto& trouble : view->second.diagnostics->problems) {
        if (trouble.kind == ReplicaProblem::Kind::kCorrupt && trouble.shard.uid == uid &&
            trouble.shard.shard == shard)
            return trouble;
    }
    return std::nullopt;
}

std::vector<Finding> HealthMonitor::collection_findings(const std::string& name) const {
    std::shared_ptr<const Views> known;
    {
        const std::lock_guard lock(mutex_);
        known = views_;
    }
    if (!known) return {};
    auto views = *known;
    for (auto& [peer, view] : views) {
        const bool gone =
            peer != deps_.self && deps_.calls != nullptr && deps_.calls->connection_refused(peer);
        view.responsive = view.responsive && !gone;
    }
    const auto inputs = make_inputs(std::move(views));
    const auto record = inputs.metadata->state.collection(name);
    if (!record || inputs.removed) return {};
    return evaluate_collection_health(inputs, name, *record);
}

}  // namespace qdrantd::cluster
