// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/peer_condition.hpp>

#include <algorithm>

#include <qdrantd/common/bytes.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kConditionVersion = 1;
constexpr std::size_t kReasonMax = 1000;

/// The beginning of `text`, of whole characters.
std::string_view shortened(std::string_view text) {
    if (text.size() <= kReasonMax) return text;
    auto end = kReasonMax;
    while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U)
        --end;
    return text.substr(0, end);
}

}  // namespace

std::string encode(const PeerCondition& condition) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kConditionVersion);
    out.u8(condition.opened ? 1 : 0);
    out.u8(condition.recovery_mode ? 1 : 0);
    if (condition.recovery_mode) out.str(*condition.recovery_mode);
    for (const auto number :
         {condition.disk_bytes, condition.disk_free, condition.memory_bytes, condition.memory_free})
        out.varint(number);
    const auto count = std::min(condition.troubles.size(), PeerCondition::kTroublesMax);
    out.varint(count);
    for (std::size_t i = 0; i < count; ++i) {
        const auto& trouble = condition.troubles[i];
        out.varint(trouble.shard.uid);
        out.u64(trouble.shard.incarnation);
        out.varint(trouble.shard.shard.value);
        out.u8(static_cast<std::uint8_t>(trouble.kind));
        out.u8(trouble.serves ? 1 : 0);
        out.varint(trouble.seconds);
        out.varint(trouble.operations);
        out.str(shortened(trouble.reason));
    }
    out.varint(condition.stale_replicas.size());
    for (const auto& replica : condition.stale_replicas) {
        out.varint(replica.shard.uid);
        out.u64(replica.shard.incarnation);
        out.varint(replica.shard.shard.value);
        out.varint(replica.log_end.epoch.value);
        out.varint(replica.log_end.seq.value);
    }
    return bytes;
}

Result<PeerCondition> decode_condition(std::string_view bytes) {
    ByteReader in(bytes);
    const bool known = in.u8() == kConditionVersion;
    PeerCondition condition;
    condition.opened = in.u8() != 0;
    if (in.u8() != 0) condition.recovery_mode = in.str();
    for (auto* number : {&condition.disk_bytes, &condition.disk_free, &condition.memory_bytes,
                         &condition.memory_free})
        *number = in.varint();
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        if (condition.troubles.size() == PeerCondition::kTroublesMax) break;
        auto& trouble = condition.troubles.emplace_back();
        trouble.shard.uid = in.varint();
        trouble.shard.incarnation = in.u64();
        trouble.shard.shard = ShardId(static_cast<std::uint32_t>(in.varint()));
        trouble.kind = static_cast<CopyTrouble::Kind>(in.u8());
        trouble.serves = in.u8() != 0;
        trouble.seconds = in.varint();
        trouble.operations = in.varint();
        trouble.reason = in.str();
    }
    for (auto left = in.at_end() ? 0 : in.varint(); left > 0 && in.ok(); --left) {
        if (condition.stale_replicas.size() == PeerCondition::kTroublesMax) break;
        auto& replica = condition.stale_replicas.emplace_back();
        replica.shard.uid = in.varint();
        replica.shard.incarnation = in.u64();
        replica.shard.shard = ShardId(static_cast<std::uint32_t>(in.varint()));
        replica.log_end.epoch = Epoch(in.varint());
        replica.log_end.seq = OpSeq(in.varint());
    }
    if (known && in.ok()) return condition;
    return Error{ErrorCode::kFormat, "what another peer tells of its condition is damaged"};
}

}  // namespace qdrantd::cluster
