// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/feature_version_controller.hpp"

#include <algorithm>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/meta/feature_version.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kReportWait = std::chrono::seconds(2);
constexpr Duration kRaiseWait = std::chrono::seconds(10);

}  // namespace

void FeatureVersionController::reconcile() {
    const auto pass = gate_.enter();
    if (!pass) return;
    const auto metadata = log_.published();
    if (metadata->state.feature_version() >= meta::kCurrentFeatureVersion) return;
    const auto& peers = metadata->state.peers();
    const auto failures = transport_.send_failures();
    const auto is_unreachable = [&](const auto& peer) { return failures.contains(peer.second); };
    // A joining peer is not a member yet, and the version of an unreachable peer is unknown.
    if (!peers.contains(self_) || std::any_of(peers.begin(), peers.end(), is_unreachable)) {
        schedule_reconcile();
        return;
    }
    std::vector<PeerId> members;
    for (const auto& [peer, uri] : peers)
        members.push_back(peer);
    auto gather = Gather<std::uint32_t>::make(
        members.size(), [weak = weak_from_this(),
                         members](const Result<std::vector<std::uint32_t>>& versions) mutable {
            const auto self = weak.lock();
            if (self) self->propose_if_supported(std::move(members), *versions);
        });
    for (std::size_t i = 0; i < members.size(); ++i) {
        if (members[i] == self_) {
            gather->part(i)(meta::kCurrentFeatureVersion);
            continue;
        }
        transport_.request_report(
            members[i], Deadline::after(kReportWait),
            [part = gather->part(i)](const Result<consensus::PeerReport>& report) mutable {
                part(report.ok() ? report->metadata_level : 0);
            });
    }
}

void FeatureVersionController::propose_if_supported(std::vector<PeerId> members,
                                                    const std::vector<std::uint32_t>& versions) {
    const auto pass = gate_.enter();
    if (!pass) return;
    const auto lowest = *std::min_element(versions.begin(), versions.end());
    if (lowest <= log_.published()->state.feature_version()) {
        schedule_reconcile();
        return;
    }
    const auto feature_version = std::min(lowest, meta::kCurrentFeatureVersion);
    log_.propose(
        meta::RaiseFeatureVersion{feature_version, std::move(members)}, Deadline::after(kRaiseWait),
        [weak = weak_from_this(), feature_version](const Result<bool>& raised) {
            if (raised.ok() && *raised)
                log_info("cluster", "feature_version_raised", "version={}", feature_version);
            if (const auto self = weak.lock()) self->schedule_reconcile();
        });
}

void FeatureVersionController::schedule_reconcile() {
    Timer::instance().after(interval_, [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->reconcile();
    });
}

}  // namespace qdrantd::cluster
