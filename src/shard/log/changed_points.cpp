// SPDX-License-Identifier: Apache-2.0
#include "shard/log/changed_points.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/segment/mutation.hpp>

namespace qdrantd::shard {

namespace {

constexpr std::size_t kLogBytesMax = std::size_t{4} << 20;

}  // namespace

Result<ChangedPoints> changed_since(const ShardData& data, OpSeq seq) {
    ChangedPoints changed;
    changed.until = seq;
    // Entries that are appended but not applied may still be truncated.
    const auto applied = data.applied().seq;
    if (applied == seq) return changed;
    if (applied < seq) {
        return Error{ErrorCode::kNotFound, fmt::format("the shard is at operation {}, before {}",
                                                       applied.value, seq.value)};
    }
    QD_ASSIGN(const auto records, data.log().read_from(OpSeq(seq.value + 1), kLogBytesMax));
    for (const auto& record : records) {
        if (record.position.seq > applied) break;
        QD_ASSIGN(const auto mutation, segment::decode_mutation(record.mutation));
        const auto ids = segment::ids_written_by(mutation);
        changed.ids.insert(changed.ids.end(), ids.begin(), ids.end());
        changed.until = record.position.seq;
    }
    std::sort(changed.ids.begin(), changed.ids.end());
    changed.ids.erase(std::unique(changed.ids.begin(), changed.ids.end()), changed.ids.end());
    return changed;
}

}  // namespace qdrantd::shard
