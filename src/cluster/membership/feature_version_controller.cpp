// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/feature_version_controller.hpp"

#include <algorithm>

#include <qdrantd/base/log.hpp>
#include <qdrantd/meta/feature_version.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kReportWait = std::chrono::seconds(2);
constexpr Duration kRaiseWait = std::chrono::seconds(10);

}  // namespace

std::uint32_t FeatureVersionController::common_version(const meta::State& state) const {
    const auto failures = cluster_.transport->send_failures();
    const auto is_unreachable = [&](const auto& peer) { return failures.contains(peer.second); };
    // A joining peer is not a member yet.
    if (!state.peers().contains(cluster_.self) ||
        std::ranges::any_of(state.peers(), is_unreachable))
        return 0;
    const auto reports = loop_.wait<PeerReports>([&](Reply<PeerReports> reply) {
        cluster_.request_reports(state, Deadline::after(kReportWait), std::move(reply));
    });
    if (!reports.ok()) return 0;
    auto lowest = meta::kCurrentFeatureVersion;
    for (const auto& [peer, report] : *reports)
        lowest = std::min(lowest, report.ok() ? report->feature_version : 0);
    return lowest;
}

void FeatureVersionController::reconcile() {
    const auto metadata = cluster_.log->published();
    if (metadata->state.feature_version() >= meta::kCurrentFeatureVersion) return;
    const auto version = common_version(metadata->state);
    if (!cluster_.supports(version)) {
        std::vector<PeerId> members;
        for (const auto& [peer, uri] : metadata->state.peers())
            members.push_back(peer);
        const auto raised = loop_.wait<bool>([&](Reply<bool> reply) {
            cluster_.log->propose(meta::RaiseFeatureVersion{version, members},
                                  Deadline::after(kRaiseWait), std::move(reply));
        });
        if (raised.ok() && *raised)
            log_info("cluster", "feature_version_raised", "version={}", version);
    }
    loop_.run_within(interval_);
}

}  // namespace qdrantd::cluster
