// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/peer_diagnostics.hpp>

#include <algorithm>

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kDiagnosticsVersion = 1;
constexpr std::size_t kReasonBytesMax = 1000;

/// Truncates `text` at a UTF-8 character boundary.
std::string_view truncate_reason(std::string_view text) {
    if (text.size() <= kReasonBytesMax) return text;
    auto end = kReasonBytesMax;
    while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U)
        --end;
    return text.substr(0, end);
}

}  // namespace

std::string encode(const PeerDiagnostics& diagnostics) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kDiagnosticsVersion);
    out.u8(diagnostics.opened ? 1 : 0);
    out.u8(diagnostics.recovery_mode ? 1 : 0);
    if (diagnostics.recovery_mode) out.str(*diagnostics.recovery_mode);
    for (const auto number : {diagnostics.disk_bytes, diagnostics.disk_free,
                              diagnostics.memory_bytes, diagnostics.memory_free})
        out.varint(number);
    const auto count = std::min(diagnostics.problems.size(), PeerDiagnostics::kProblemsMax);
    out.varint(count);
    for (std::size_t i = 0; i < count; ++i) {
        const auto& problem = diagnostics.problems[i];
        out.varint(problem.shard.uid);
        out.u64(problem.shard.incarnation);
        out.varint(problem.shard.shard.value);
        out.u8(static_cast<std::uint8_t>(problem.kind));
        out.u8(problem.serves ? 1 : 0);
        out.varint(problem.seconds);
        out.varint(problem.operations);
        out.str(truncate_reason(problem.reason));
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
    const bool known_version = in.u8() == kDiagnosticsVersion;
    PeerDiagnostics diagnostics;
    diagnostics.opened = in.u8() != 0;
    if (in.u8() != 0) diagnostics.recovery_mode = in.str();
    for (auto* number : {&diagnostics.disk_bytes, &diagnostics.disk_free, &diagnostics.memory_bytes,
                         &diagnostics.memory_free})
        *number = in.varint();
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        if (diagnostics.problems.size() == PeerDiagnostics::kProblemsMax) break;
        auto& problem = diagnostics.problems.emplace_back();
        problem.shard.uid = in.varint();
        problem.shard.incarnation = in.u64();
        problem.shard.shard = ShardId(static_cast<std::uint32_t>(in.varint()));
        problem.kind = static_cast<ReplicaProblem::Kind>(in.u8());
        problem.serves = in.u8() != 0;
        problem.seconds = in.varint();
        problem.operations = in.varint();
        problem.reason = in.str();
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
    if (known_version && in.ok()) return diagnostics;
    return Error{ErrorCode::kFormat, "malformed health diagnostics from another peer"};
}

}  // namespace qdrantd::cluster
