// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/peer_diagnostics.hpp>

#include <algorithm>

#include <qdrantd/base/bytes.hpp>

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

std::string encode(const PeerDiagnostics& diagnostics) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kConditionVersion);
    out.u8(diagnostics.opened ? 1 : 0);
    out.u8(diagnostics.recovery_mode ? 1 : 0);
    if (diagnostics.recovery_mode) out.str(*diagnostics.recovery_mode);
    for (const auto number :
         {diagnostics.disk_bytes, diagnostics.disk_free, diagnostics.memory_bytes, diagnostics.memory_free})
        out.varint(number);
    const auto count = std::min(diagnostics.problems.size(), PeerDiagnostics::kProblemsMax);
    out.varint(count);
    for (std::size_t i = 0; i < count; ++i) {
        const auto& trouble = diagnostics.problems[i];
        out.varint(trouble.shard.uid);
        out.u64(trouble.shard.incarnation);
        out.varint(trouble.shard.shard.value);
        out.u8(static_cast<std::uint8_t>(trouble.kind));
        out.u8(trouble.serves ? 1 : 0);
        out.varint(trouble.seconds);
        out.varint(trouble.operations);
        out.str(shortened(trouble.reason));
    }
    out.varint(diagnostics.stale_replicas.size());
    for (const auto& replica : diagnostics.stale_replicas) {
        out.varint(replica.shard.uid);
        out.u64(replica.shard.incarnation);
        out.varint(replica.shard.shard.value);
        out.varint(replica.log_end.epoch.value);
        out.varint(replica.log_end.seq.value);
    }
    return bytes;
}

Result<PeerDiagnostics> decode_peer_diagnostics(std::string_view bytes) {
    ByteReader in(bytes);
    const bool known = in.u8() == kConditionVersion;
    PeerDiagnostics diagnostics;
    diagnostics.opened = in.u8() != 0;
    if (in.u8() != 0) diagnostics.recovery_mode = in.str();
    for (auto* number : {&diagnostics.disk_bytes, &diagnostics.disk_free, &diagnostics.memory_bytes,
                         &diagnostics.memory_free})
        *number = in.varint();
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        if (diagnostics.problems.size() == PeerDiagnostics::kProblemsMax) break;
        auto& trouble = diagnostics.problems.emplace_back();
        trouble.shard.uid = in.varint();
        trouble.shard.incarnation = in.u64();
        trouble.shard.shard = ShardId(static_cast<std::uint32_t>(in.varint()));
        trouble.kind = static_cast<ReplicaProblem::Kind>(in.u8());
        trouble.serves = in.u8() != 0;
        trouble.seconds = in.varint();
        trouble.operations = in.varint();
        trouble.reason = in.str();
    }
    for (auto left = in.at_end() ? 0 : in.varint(); left > 0 && in.ok(); --left) {
        if (diagnostics.stale_replicas.size() == PeerDiagnostics::kProblemsMax) break;
        auto& replica = diagnostics.stale_replicas.emplace_back();
        replica.shard.uid = in.varint();
        replica.shard.incarnation = in.u64();
        replica.shard.shard = ShardId(static_cast<std::uint32_t>(in.varint()));
        replica.log_end.epoch = Epoch(in.varint());
        replica.log_end.seq = OpSeq(in.varint());
    }
    if (known && in.ok()) return diagnostics;
    return Error{ErrorCode::kFormat, "what another peer tells of its condition is damaged"};
}

}  // namespace qdrantd::cluster
