// SPDX-License-Identifier: Apache-2.0
#include "cluster/usage/quota_controller.hpp"

#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kSowPause = std::chrono::seconds(1);
constexpr Duration kSowTime = std::chrono::seconds(10);
constexpr Duration kUsageWait = std::chrono::seconds(2);

/// One more than the number, so that 0 is none.
std::uint8_t percent_byte(std::optional<std::uint32_t> percent) {
    return percent ? static_cast<std::uint8_t>(std::min(*percent, 254U) + 1) : std::uint8_t{0};
}
std::optional<std::uint32_t> percent_of(std::uint8_t byte) {
    if (byte == 0) return std::nullopt;
    return byte - 1U;
}

constexpr std::uint8_t kOverMemory = 1;
constexpr std::uint8_t kOverDisk = 2;

}  // namespace

std::string encode(const PeerQuota& quota) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(percent_byte(quota.usage.resident_memory_percent));
    out.u8(percent_byte(quota.usage.disk_usage_percent));
    out.u8(static_cast<std::uint8_t>((quota.verdict.memory ? kOverMemory : 0) |
                                     (quota.verdict.disk ? kOverDisk : 0)));
    return bytes;
}

Result<PeerQuota> decode_peer_quota(std::string_view bytes) {
    ByteReader in(bytes);
    PeerQuota quota;
    quota.usage.resident_memory_percent = percent_of(in.u8());
    quota.usage.disk_usage_percent = percent_of(in.u8());
    const auto over = in.u8();
    // What a newer peer tells beside it is left.
    if (!in.ok()) return Error{ErrorCode::kFormat, "what another peer tells of its quotas is cut"};
    quota.verdict = {(over & kOverMemory) != 0, (over & kOverDisk) != 0};
    return quota;
}

QuotaController::QuotaController(Dependencies parts)
    : deps_(std::move(parts)),
      others_(std::make_shared<PeerCatchUp>(deps_.transport, deps_.self)) {}

void QuotaController::register_handlers(CallTable& table) {
    table.serve(CallKind::kQuota, [this](PeerId, const std::string&, Deadline,
                                         Reply<std::string> reply) { reply(encode(here().here)); });
}

/// Older peers would show the key to users.
bool QuotaController::all_peers_support_quotas() const {
    return deps_.transport == nullptr || deps_.log->published()->state.feature_version() >= kPlacementLabelsFeatureVersion;
}

void QuotaController::seed_quotas() {
    const auto pass = gate_.enter();
    if (!pass || deps_.seed == model::QuotaConfig()) return;
    const auto now = deps_.log->published();
    if (quotas_in(now->state)) return;
    const bool member = deps_.transport == nullptr || now->state.peers().contains(deps_.self);
    if (!member || !all_peers_support_quotas()) return schedule_seeding();
    deps_.log->propose(set_quotas(deps_.seed), Deadline::after(kSowTime),
                        [held = weak_from_this()](const Result<bool>& set) {
                            if (set.ok())
                                return log_info("cluster", "quotas_set_from_settings", "");
                            log_info("cluster", "quotas_not_set", "error={:?}",
                                     describe(set.error()));
                            if (const auto keeper = held.lock()) keeper->schedule_seeding();
                        });
}

void QuotaController::schedule_seeding() {
    Timer::instance().after(kSowPause, [held = weak_from_this()] {
        if (const auto keeper = held.lock()) keeper->seed_quotas();
    });
}

void QuotaController::report(Deadline deadline, Reply<QuotaReport> reply) {
    auto own = here();
    if (deps_.calls == nullptr) return reply(std::move(own));
    std::vector<PeerId> peers;
    const auto now = deps_.log->published();
    for (const auto& [peer, uri] : now->state.peers())
        peers.push_back(peer);
    using Answer = std::optional<PeerQuota>;
    auto gather = Gather<Answer>::make(
        peers.size(),
        [own, peers, reply = std::move(reply)](const Result<std::vector<Answer>>& answers) mutable {
            if (!answers.ok()) return reply(answers.error());
            auto& all = own.peers.emplace();
            for (std::size_t i = 0; i < peers.size(); ++i) {
                if (const auto& answer = (*answers)[i]) all.emplace(peers[i], *answer);
            }
            reply(std::move(own));
        });
    const auto within = std::min(deadline.when(), Deadline::after(kUsageWait).when());
    for (std::size_t i = 0; i < peers.size(); ++i) {
        if (peers[i] == deps_.self) {
            gather->part(i)(Answer(own.here));
            continue;
        }
        deps_.calls->call(peers[i], CallKind::kQuota, {}, Deadline::at(within),
                           [part = gather->part(i)](const Result<std::string>& answer) mutable {
                               const auto quota = answer.ok() ? decode_peer_quota(*answer)
                                                              : Result<PeerQuota>(answer.error());
                               part(quota.ok() ? Answer(*quota) : Answer());
                           });
    }
}

void QuotaController::set(const model::QuotaConfig& config, bool wait, Deadline deadline,
                      Reply<bool> reply) {
    const auto pass = gate_.enter();
    if (!pass) return reply(Error{ErrorCode::kUnavailable, "the server is stopping"});
    if (!all_peers_support_quotas()) {
        return reply(Error{ErrorCode::kPreconditionFailed,
                           "quotas can be set as soon as all peers have been upgraded and are "
                           "reachable"});
    }
    deps_.log->propose(set_quotas(config), deadline,
                        [others = others_, log = deps_.log, wait, deadline,
                         reply = std::move(reply)](Result<bool> set) mutable {
                            if (!set.ok()) return reply(std::move(set));
                            if (!wait) return reply(true);
                            others->wait(*log->published(), deadline,
                                         [reply = std::move(reply)]() mutable { reply(true); });
                        });
}

}  // namespace qdrantd::cluster
