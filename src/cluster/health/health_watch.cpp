// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/health_watch.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/common/gather.hpp>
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

HealthWatch::HealthWatch(Parts parts)
    : parts_(std::move(parts)),
      own_(parts_.own),
      led_(SystemClock::instance().now()),
      pool_({.name = "health", .threads = 1, .queue_capacity = 16}) {}

void HealthWatch::serve_in(CallTable& table) {
    table.serve(CallKind::kHealth,
                [this](PeerId, const std::string&, Deadline, Reply<std::string> reply) {
                    std::string told;
                    {
                        const std::lock_guard lock(mutex_);
                        told = told_;
                    }
                    if (!told.empty()) return reply(std::move(told));
                    reply(Error{ErrorCode::kUnavailable, "this peer has only just started"});
                });
}

void HealthWatch::stop() {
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

void HealthWatch::ask(Reply<ClusterHealthPtr> reply) {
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
    look_soon();
}

ClusterHealthPtr HealthWatch::last() const {
    const std::lock_guard lock(mutex_);
    return last_;
}

void HealthWatch::look_soon() {
    {
        const std::lock_guard lock(mutex_);
        if (stopped_ || std::exchange(looking_, true)) return;
    }
    // One task at a time: it is refused only when the pool has ended.
    ignore_result(pool_.post([this] { look(); }), "nobody waits any more");
}

void HealthWatch::look() {
    auto condition = own_.look();
    {
        const std::lock_guard lock(mutex_);
        told_ = encode(condition);
    }
    Views views;
    auto& own = views[parts_.self];
    own.answers = true;
    own.condition = std::move(condition);
    std::vector<std::pair<PeerId, std::string>> others;
    if (parts_.consensus != nullptr) {
        const auto status = parts_.consensus->status();
        own.uri = status.identity.uri;
        own.report = consensus::make_report(status, parts_.version);
        const auto now = parts_.log->published();
        for (const auto& [peer, uri] : now->state.peers()) {
            if (peer != parts_.self) others.emplace_back(peer, uri);
        }
    }
    if (others.empty()) return end_look(views);
    auto gather = Gather<PeerView>::make(
        others.size(), [weak = weak_from_this(), views = std::move(views),
                        others](Result<std::vector<PeerView>> answers) mutable {
            for (std::size_t i = 0; i < others.size(); ++i)
                views.emplace(others[i].first, std::move((*answers)[i]));
            const auto self = weak.lock();
            if (!self) return;
            auto* watch = self.get();
            // Its pool ends before it does.
            ignore_result(
                watch->pool_.post([watch, views = std::move(views)] { watch->end_look(views); }),
                "nobody waits any more");
        });
    const auto until = Deadline::after(parts_.answer_time);
    for (std::size_t i = 0; i < others.size(); ++i)
        ask_peer(others[i].first, others[i].second, until, gather->part(i));
}

/// Older versions tell only what GET /cluster/telemetry shows.
void HealthWatch::ask_peer(PeerId peer, const std::string& uri, Deadline until,
                           Reply<PeerView> reply) {
    PeerView silent;
    silent.uri = uri;
    silent.refuses = parts_.calls != nullptr && parts_.calls->refuses(peer);
    auto gather = Gather<PeerView>::make(
        2, [reply = std::move(reply)](Result<std::vector<PeerView>> both) mutable {
            auto view = std::move((*both)[0]);
            view.condition = std::move((*both)[1].condition);
            reply(std::move(view));
        });
    parts_.transport->report_of(
        peer, until,
        [silent, part = TimedReply<PeerView>::make(gather->part(0), until, silent)](
            Result<consensus::PeerReport> report) mutable {
            silent.answers = report.ok();
            if (report.ok()) silent.report = *std::move(report);
            part(std::move(silent));
        });
    auto told = TimedReply<PeerView>::make(gather->part(1), until, silent);
    if (parts_.calls == nullptr) return told(std::move(silent));
    parts_.calls->call(peer, CallKind::kHealth, std::string(), until,
                       [silent, told = std::move(told)](const Result<std::string>& answer) mutable {
                           auto condition = answer.ok() ? decode_condition(*answer)
                                                        : Result<PeerCondition>(answer.error());
                           if (condition.ok()) silent.condition = *std::move(condition);
                           told(std::move(silent));
                       });
}

HealthFacts HealthWatch::facts_of(Views views) const {
    HealthFacts facts;
    facts.self = parts_.self;
    facts.metadata = parts_.log->published();
    facts.peers = std::move(views);
    if (parts_.consensus == nullptr) return facts;
    facts.clustered = true;
    facts.stand_ins = parts_.stand_ins ? parts_.stand_ins() : StandInRules{false};
    // Who left since the last look.
    const auto& members = facts.metadata->state.peers();
    std::erase_if(facts.peers, [&](const auto& one) {
        return one.first != parts_.self && !members.contains(one.first);
    });
    if (parts_.mended_after) facts.mended_after = parts_.mended_after(facts.metadata->state);
    facts.removed = facts.metadata->state.removed_peers().contains(parts_.self) ||
                    parts_.transport->says_removed();
    facts.led = parts_.consensus->status().leader != PeerId();
    return facts;
}

void HealthWatch::end_look(const Views& views) {
    auto facts = facts_of(views);
    const auto now = SystemClock::instance().now();
    if (facts.led) led_ = now;
    facts.leaderless = now - led_;
    if (parts_.backup_findings) facts.backup_findings = parts_.backup_findings();
    const auto health = judge(facts);
    std::vector<Reply<ClusterHealthPtr>> waiting;
    {
        const std::lock_guard lock(mutex_);
        looking_ = false;
        last_ = health;
        views_ = std::make_shared<const Views>(views);
        waiting.swap(waiting_);
        if (!stopped_) {
            Timer::instance().cancel(timer_);
            timer_ = Timer::instance().after(parts_.every, [weak = weak_from_this()] {
                if (const auto self = weak.lock()) self->look_soon();
            });
        }
    }
    for (auto& reply : waiting)
        reply(health);
}

ClusterHealthPtr HealthWatch::judge(const HealthFacts& facts) {
    auto health = std::make_shared<ClusterHealth>();
    health->peer = parts_.self;
    health->checked = SystemClock::instance().wall_micros();
    health->peers = facts.peers.size();
    for (const auto& [peer, view] : facts.peers) {
        if (!view.answers) health->silent.push_back(peer);
    }
    health->findings = find_all(facts);
    times_.stamp(health->findings, health->checked);
    for (const auto& finding : health->findings) {
        ++health->counts[static_cast<std::size_t>(finding.kind)];
        if (const auto& copies = finding.copies)
            health->copies_missing += copies->wanted - std::min(copies->there, copies->wanted);
    }
    if (const auto& own = facts.peers.at(facts.self).condition) {
        health->room = {own->disk_bytes, own->disk_free, own->memory_bytes, own->memory_free};
    }
    if (!health->findings.empty()) health->verdict = health->findings.front().severity;
    if (health->findings.size() > kListedMax) health->findings.resize(kListedMax);
    health->summary = summary_of(*health, facts.clustered);
    return health;
}

std::optional<CopyTrouble> HealthWatch::corruption_of(PeerId peer, std::uint64_t uid,
                                                      ShardId shard) const {
    const std::lock_guard lock(mutex_);
    if (!views_) return std::nullopt;
    const auto view = views_->find(peer);
    if (view == views_->end() || !view->second.condition) return std::nullopt;
    for (const auto& trouble : view->second.condition->troubles) {
        if (trouble.kind == CopyTrouble::Kind::kDamaged && trouble.shard.uid == uid &&
            trouble.shard.shard == shard)
            return trouble;
    }
    return std::nullopt;
}

std::vector<Finding> HealthWatch::of_collection(const std::string& name) const {
    std::shared_ptr<const Views> known;
    {
        const std::lock_guard lock(mutex_);
        known = views_;
    }
    if (!known) return {};
    auto views = *known;
    for (auto& [peer, view] : views) {
        const bool gone =
            peer != parts_.self && parts_.calls != nullptr && parts_.calls->refuses(peer);
        view.answers = view.answers && !gone;
    }
    const auto facts = facts_of(std::move(views));
    const auto record = facts.metadata->state.collection(name);
    if (!record || facts.removed) return {};
    return find_in_collection(facts, name, *record);
}

}  // namespace qdrantd::cluster
