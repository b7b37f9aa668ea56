// SPDX-License-Identifier: Apache-2.0
#include "cluster/usage/quota_controller.hpp"

#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/calls/peer_method.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/cluster/services/peer_catch_up.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kSeedRetryPause = std::chrono::seconds(1);
constexpr Duration kSeedTimeout = std::chrono::seconds(10);
constexpr Duration kUsageWait = std::chrono::seconds(2);
/// Older peers would expose the reserved key to users.
constexpr auto kQuotasFeatureVersion = kPlacementLabelsFeatureVersion;

constexpr PeerMethod<NoFields, PeerQuota> kQuotaMethod{CallKind::kQuota};

}  // namespace

void serialize(WireCodec& codec, PeerQuota& quota) {
    for (auto* percent : {&quota.usage.resident_memory_percent, &quota.usage.disk_usage_percent}) {
        // The percentage plus one, so that 0 means absent.
        auto byte = *percent ? std::min(**percent, 254U) + 1 : 0U;
        codec.u8(byte);
        if (codec.decoding() && byte != 0) *percent = byte - 1;
    }
    constexpr unsigned kOverMemory = 1, kOverDisk = 2;
    auto over = (quota.verdict.memory ? kOverMemory : 0) | (quota.verdict.disk ? kOverDisk : 0);
    codec.u8(over);
    if (codec.decoding()) quota.verdict = {(over & kOverMemory) != 0, (over & kOverDisk) != 0};
}

void QuotaController::register_handlers(CallTable& table) {
    kQuotaMethod.serve_inline(table, [this](PeerId, NoFields) { return here().here; });
}

void QuotaController::start() {
    if (seed_ == model::QuotaConfig()) return;
    // A standalone server applies the change at once, so its quotas precede its first request.
    if (cluster_.is_standalone()) return seed_quotas();
    seeding_.run_within();
}

void QuotaController::seed_quotas() {
    const auto metadata = cluster_.log->published();
    if (quotas_in(metadata->state)) return;
    const bool member = cluster_.is_standalone() || metadata->state.peers().contains(cluster_.self);
    if (member && cluster_.supports(kQuotasFeatureVersion)) {
        const auto seeded = seeding_.wait<bool>([this](Reply<bool> reply) {
            cluster_.log->propose(set_quotas(seed_), Deadline::after(kSeedTimeout),
                                  std::move(reply));
        });
        if (seeded.ok()) return log_info("cluster", "quotas_set_from_settings", "");
        log_info("cluster", "quotas_not_set", "error={:?}", describe(seeded.error()));
    }
    seeding_.run_within(kSeedRetryPause);
}

void QuotaController::report(Deadline deadline, Reply<QuotaReport> reply) {
    auto local = here();
    if (cluster_.calls == nullptr) return reply(std::move(local));
    local.peers.emplace();
    if (cluster_.log->published()->state.peers().contains(cluster_.self))
        local.peers->emplace(cluster_.self, local.here);
    const auto until = Deadline::at(std::min(deadline.when(), Deadline::after(kUsageWait).when()));
    kQuotaMethod.broadcast(
        cluster_.calls, cluster_.other_members(), {}, until,
        [all = std::move(local), reply = std::move(reply)](const auto& responses) mutable {
            for (const auto& [peer, quota] : responses) {
                if (quota.ok()) all.peers->emplace(peer, *quota);
            }
            reply(std::move(all));
        });
}

void QuotaController::set(const model::QuotaConfig& config, bool wait, Deadline deadline,
                          Reply<bool> reply) {
    if (!cluster_.supports(kQuotasFeatureVersion)) {
        return reply(Error{ErrorCode::kPreconditionFailed,
                           "quotas can be set as soon as all peers have been upgraded and are "
                           "reachable"});
    }
    if (wait) reply = PeerCatchUp(cluster_).acknowledge(deadline, std::move(reply));
    cluster_.log->propose(set_quotas(config), deadline, std::move(reply));
}

}  // namespace qdrantd::cluster
