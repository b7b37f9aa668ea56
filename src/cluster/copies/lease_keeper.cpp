// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/copies/lease_keeper.hpp>

#include <algorithm>

namespace qdrantd::cluster {

PeerStanding LeaseKeeper::ask(const std::vector<ShardReport>& shards, std::uint64_t term,
                              std::uint64_t applied, TimePoint now) {
    const std::lock_guard lock(mutex_);
    PeerStanding standing;
    standing.lease = holder_.ask(self_, now, applied);
    standing.start = start_;
    standing.leaves = leaves_;
    // Whole where it leaves: an older leader takes it for that in any case.
    if (term != term_ || all_ || leaves_ || now - all_at_ >= kAllEvery) {
        term_ = term;
        all_ = false;
        all_at_ = now;
        told_.clear();
        standing.whole = shards.size() <= kReportsMax;
    }
    for (const auto& shard : shards) {
        const auto told = told_.find(shard.shard);
        if (told == told_.end() || told->second != shard.report) standing.shards.push_back(shard);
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
        told_[shard.shard] = shard.report;
    return standing;
}

void LeaseKeeper::on_grant(const replication::LeaseGrant& grant, TimePoint now) {
    const std::lock_guard lock(mutex_);
    if (!holder_.valid(now, UINT64_MAX)) ++lapses_;
    holder_.on_grant(grant, now);
}

void LeaseKeeper::leave() {
    const std::lock_guard lock(mutex_);
    leaves_ = true;
}

void LeaseKeeper::lost() {
    const std::lock_guard lock(mutex_);
    all_ = true;
}

bool LeaseKeeper::may_serve(std::uint64_t applied, TimePoint now) const {
    const std::lock_guard lock(mutex_);
    return holder_.valid(now, applied);
}

}  // namespace qdrantd::cluster
