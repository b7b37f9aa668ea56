// SPDX-License-Identifier: Apache-2.0
#include "cluster/usage/quota_controller.hpp"

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kSeedRetryPause = std::chrono::seconds(1);
constexpr Duration kSeedTimeout = std::chrono::seconds(10);
constexpr Duration kUsageWait = std::chrono::seconds(2);

/// Encodes the percentage plus one, so that 0 means absent.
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
    // Fields that a newer peer appends are ignored.
    if (!in.ok()) return Error{ErrorCode::kFormat, "truncated quota report from another peer"};
    quota.verdict = {(over & kOverMemory) != 0, (over & kOverDisk) != 0};
    return quota;
}

QuotaController::QuotaController(Dependencies deps)
    : deps_(std::move(deps)), others_(std::make_shared<PeerCatchUp>(deps_.transport, deps_.self)) {}

void QuotaController::register_handlers(CallTable& table) {
    table.serve(CallKind::kQuota, [this](PeerId, const std::string&, Deadline,
                                         Reply<std::string> reply) { reply(encode(here().here)); });
}

/// Older peers would expose the reserved key to users.
bool QuotaController::all_peers_support_quotas() const {
    return deps_.transport == nullptr ||
           deps_.log->published()->state.feature_version() >= kPlacementLabelsFeatureVersion;
}

void QuotaController::seed_quotas() {
    const auto pass = gate_.enter();
    if (!pass || deps_.seed == model::QuotaConfig()) return;
    const auto metadata = deps_.log->published();
    if (quotas_in(metadata->state)) return;
    const bool member = deps_.transport == nullptr || metadata->state.peers().contains(deps_.self);
    if (!member || !all_peers_support_quotas()) return schedule_seeding();
    deps_.log->propose(set_quotas(deps_.seed), Deadline::after(kSeedTimeout),
                       [weak = weak_from_this()](const Result<bool>& set) {
                           if (set.ok()) return log_info("cluster", "quotas_set_from_settings", "");
                           log_info("cluster", "quotas_not_set", "error={:?}",
                                    describe(set.error()));
                           if (const auto self = weak.lock()) self->schedule_seeding();
                       });
}

void QuotaController::schedule_seeding() {
    Timer::instance().after(kSeedRetryPause, [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->seed_quotas();
    });
}

void QuotaController::report(Deadline deadline, Reply<QuotaReport> reply) {
    auto local = here();
    if (deps_.calls == nullptr) return reply(std::move(local));
    std::vector<PeerId> peers;
    const auto metadata = deps_.log->published();
    for (const auto& [peer, uri] : metadata->state.peers())
        peers.push_back(peer);
    using MaybeQuota = std::optional<PeerQuota>;
    auto gather = Gather<MaybeQuota>::make(
        peers.size(), [local, peers, reply = std::move(reply)](
                          const Result<std::vector<MaybeQuota>>& responses) mutable {
            if (!responses.ok()) return reply(responses.error());
            auto& all = local.peers.emplace();
            for (std::size_t i = 0; i < peers.size(); ++i) {
                if (const auto& response = (*responses)[i]) all.emplace(peers[i], *response);
            }
            reply(std::move(local));
        });
    const auto until = std::min(deadline.when(), Deadline::after(kUsageWait).when());
    for (std::size_t i = 0; i < peers.size(); ++i) {
        if (peers[i] == deps_.self) {
            gather->part(i)(MaybeQuota(local.here));
            continue;
        }
        deps_.calls->call(peers[i], CallKind::kQuota, {}, Deadline::at(until),
                          [part = gather->part(i)](const Result<std::string>& response) mutable {
                              const auto quota = response.ok()
                                                     ? decode_peer_quota(*response)
                                                     : Result<PeerQuota>(response.error());
                              part(quota.ok() ? MaybeQuota(*quota) : MaybeQuota());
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
