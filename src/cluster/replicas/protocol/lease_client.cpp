// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/lease_client.hpp>

#include <algorithm>

namespace qdrantd::cluster {

PeerHeartbeat LeaseClient::make_request(const std::vector<ShardReport>& shards, std::uint64_t term,
                                        std::uint64_t applied, TimePoint now) {
    const std::lock_guard lock(mutex_);
    PeerHeartbeat heartbeat;
    heartbeat.lease = holder_.make_request(self_, now, applied);
    heartbeat.start = start_;
    heartbeat.shutting_down = shutting_down_;
    // A shutdown sends a full report, because an older leader reads its flag as one anyway.
    if (term != term_ || full_report_due_ || shutting_down_ ||
        now - last_full_report_ >= kFullReportInterval) {
        term_ = term;
        full_report_due_ = false;
        last_full_report_ = now;
        last_sent_.clear();
        heartbeat.is_full_report = shards.size() <= kReportsMax;
    }
    for (const auto& shard : shards) {
        const auto sent = last_sent_.find(shard.shard);
        if (sent == last_sent_.end() || sent->second != shard.report)
            heartbeat.shards.push_back(shard);
    }
    if (heartbeat.shards.size() > kReportsMax) {
        // The omitted reports are not recorded as sent, so later heartbeats carry them.
        auto first = std::find_if(heartbeat.shards.begin(), heartbeat.shards.end(),
                                  [&](const auto& report) { return report.shard >= next_; });
        if (first == heartbeat.shards.end()) first = heartbeat.shards.begin();
        std::rotate(heartbeat.shards.begin(), first, heartbeat.shards.end());
        next_ = heartbeat.shards[kReportsMax].shard;
        heartbeat.shards.resize(kReportsMax);
    }
    for (const auto& shard : heartbeat.shards)
        last_sent_[shard.shard] = shard.report;
    return heartbeat;
}

void LeaseClient::on_grant(const replication::LeaseGrant& grant, TimePoint now) {
    const std::lock_guard lock(mutex_);
    if (!holder_.valid(now, UINT64_MAX)) ++lapses_;
    holder_.on_grant(grant, now);
}

void LeaseClient::begin_shutdown() {
    const std::lock_guard lock(mutex_);
    shutting_down_ = true;
}

void LeaseClient::on_report_lost() {
    const std::lock_guard lock(mutex_);
    full_report_due_ = true;
}

bool LeaseClient::may_serve(std::uint64_t applied, TimePoint now) const {
    const std::lock_guard lock(mutex_);
    return holder_.valid(now, applied);
}

}  // namespace qdrantd::cluster
