// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/migration_limits.hpp>

#include <algorithm>

#include <qdrantd/shard/update_size.hpp>

namespace qdrantd::cluster {

namespace {

std::size_t migrated_bytes(const model::Record& record) {
    return sizeof(model::Point) + (record.vectors ? shard::vectors_bytes(*record.vectors) : 0) +
           (record.payload_json ? record.payload_json->size() : 0);
}

}  // namespace

std::vector<model::UpsertPoints> split_into_upserts(std::vector<model::Record> records) {
    std::vector<model::UpsertPoints> upserts;
    std::size_t bytes = 0;
    for (auto& record : records) {
        const auto size = migrated_bytes(record);
        if (upserts.empty() || bytes + size > kMigrationBatchBytes) {
            upserts.emplace_back();
            bytes = 0;
        }
        bytes += size;
        upserts.back().points.push_back(
            {record.id, std::move(record.vectors).value_or(model::NamedVectors{}),
             model::Payload::trusted(std::move(record.payload_json).value_or("{}"))});
    }
    return upserts;
}

void MigrationPageSize::observe(const std::vector<model::Record>& page) {
    if (page.empty()) return;
    std::size_t bytes = 0;
    for (const auto& record : page)
        bytes += migrated_bytes(record);
    const auto fitting = kTargetBytes / (bytes / page.size());
    points_ = std::clamp<std::size_t>(fitting, 1, std::min(2 * points_, kPointsMax));
}

bool MigrationPageSize::shrink() {
    if (points_ == 1) return false;
    points_ = std::max<std::size_t>(points_ / 4, 1);
    return true;
}

Status MigrationCatchUp::run(const std::function<Result<std::size_t>()>& round) const {
    if (hold_ > kHoldMin) return {};
    std::size_t previous = SIZE_MAX;
    for (std::size_t rounds = 0; rounds < kRoundsMax; ++rounds) {
        QD_ASSIGN(const auto points, round());
        if (points <= kFewPoints || points >= previous) break;
        previous = points;
    }
    return {};
}

void MigrationCatchUp::fell_behind() { hold_ = std::min<Duration>(2 * hold_, kHoldMax); }

}  // namespace qdrantd::cluster
