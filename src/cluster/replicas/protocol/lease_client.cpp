// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/lease_client.hpp>

#include <algorithm>

namespace qdrantd::cluster {

PeerHeartbeat LeaseClient::make_request(const std::vector<ShardReport>& shards, std::uint64_t term,
                              std::uint64_t applied, TimePoint now) {
    const std::lock_guard lock(mutex_);
    PeerHeartbeat standing;
    standing.lease = holder_.make_request(self_, now, applied);
    standing.start = start_;
    standing.shutting_down = shutting_down_;
    // Whole where it leaves: an older leader takes it for that in any case.
    if (term != term_ || full_report_due_ || shutting_down_ || now - last_full_report_ >= kFullReportInterval) {
        term_ = term;
        full_report_due_ = false;
        last_full_report_ = now;
        last_sent_.clear();
        standing.is_full_report = shards.size() <= kReportsMax;
    }
    for (const auto& shard : shards) {
        const auto told = last_sent_.find(shard.shard);
        if (told == last_sent_.end() || told->second != shard.report) standing.shards.push_back(shard);
    }
    if (standing.shards.size() > kReportsMax) {
        // The others follow: what is left out stays untold.
        auto first = std::find_if(standing.shards.begin(), standing.shards.end(),
                                  [&](const auto& one) { return one.shard >= next_; });
        if (first == standing.shards.end()) first = standing.shards.begin();
        std::rotate(standing.shards.begin(), first, standing.shards.end());
        next_ = standing.shards[kReportsMax].shard;
        standing.shards.resize(kReportsMax);
    }
    for (const auto& shard : standing.shards)
        last_sent_[shard.shard] = shard.report;
    return standing;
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
