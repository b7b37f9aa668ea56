// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/peer_diagnostics.hpp>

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

void serialize(WireCodec& codec, PeerDiagnostics& diagnostics) {
    const auto address = [&](ShardAddress& shard) {
        codec.varint(shard.uid);
        codec.u64(shard.incarnation);
        codec.varint(shard.shard);
    };
    codec.constant(kDiagnosticsVersion);
    codec.u8(diagnostics.opened);
    codec.optional(diagnostics.recovery_mode, [&](std::string& text) { codec.str(text); });
    codec.varint(diagnostics.disk_bytes, diagnostics.disk_free, diagnostics.memory_bytes,
                 diagnostics.memory_free);
    codec.list(diagnostics.problems, [&](ReplicaProblem& problem) {
        address(problem.shard);
        codec.u8(problem.kind, problem.serves);
        codec.varint(problem.seconds, problem.operations);
        codec.as_str(problem.reason, truncate_reason,
                     [](const std::string& text) { return Result<std::string>(text); });
    });
    if (!codec.has_more()) return;
    codec.list(diagnostics.stale_replicas, [&](StaleReplica& replica) {
        address(replica.shard);
        codec.varint(replica.log_end.epoch, replica.log_end.seq);
    });
}

}  // namespace qdrantd::cluster
