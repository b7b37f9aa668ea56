// SPDX-License-Identifier: Apache-2.0
#include "consensus/applier.hpp"

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::consensus {

namespace {

constexpr std::uint8_t kContextVersion = 1;

Error inapplicable(const raft::Entry& entry, const Error& cause) {
    return {cause.code == ErrorCode::kChecksum ? ErrorCode::kChecksum : ErrorCode::kFormat,
            fmt::format("entry {} of the metadata log cannot be applied: {}", entry.index,
                        cause.message)};
}

void append_deltas(AppliedBatch& batch, meta::Outcome outcome) {
    for (auto& delta : outcome.deltas)
        batch.deltas.push_back(std::move(delta));
}

Status apply_conf(const raft::Entry& entry, AppliedBatch& batch) {
    const auto decoded = raft::decode_conf_entry(entry.data);
    if (!decoded.ok()) return inapplicable(entry, decoded.error());
    const auto& change = decoded->change;
    batch.membership = {entry.index, decoded->conf};
    batch.membership_changed = true;
    if (change.kind == raft::ConfChangeKind::kPromote ||
        change.kind == raft::ConfChangeKind::kDemote) {
        return {};
    }
    const auto context = decode_conf_context(change.context);
    if (!context.ok()) return inapplicable(entry, context.error());
    if (change.kind == raft::ConfChangeKind::kRemove) {
        batch.left.insert(change.peer);
        if (context->membership_only) return {};
        append_deltas(batch, batch.state.apply({{}, meta::RemovePeer{change.peer}}, entry.term));
    } else {
        batch.left.erase(change.peer);
        append_deltas(
            batch, batch.state.apply({{}, meta::AdmitPeer{change.peer, context->uri}}, entry.term));
    }
    return {};
}

}  // namespace

std::string encode(const ConfContext& context) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kContextVersion);
    out.u8(context.membership_only ? 1 : 0);
    out.str(context.uri);
    return bytes;
}

Result<ConfContext> decode_conf_context(std::string_view bytes) {
    ByteReader in(bytes);
    if (const auto version = in.u8(); version != kContextVersion) {
        return Error{ErrorCode::kFormat,
                     fmt::format("membership change of version {}, this build reads {}", version,
                                 kContextVersion)};
    }
    ConfContext context;
    context.membership_only = in.u8() != 0;
    context.uri = in.str();
    if (!in.ok() || !in.at_end()) {
        return Error{ErrorCode::kChecksum,
                     "a membership change is truncated or has trailing bytes"};
    }
    return context;
}

Status apply_entry(const raft::Entry& entry, AppliedBatch& batch) {
    batch.index = entry.index;
    switch (entry.kind) {
        case raft::EntryKind::kNoop:
            return {};
        case raft::EntryKind::kConfig:
            return apply_conf(entry, batch);
        case raft::EntryKind::kData: {
            const auto command = meta::decode_command(entry.data);
            if (!command.ok()) return inapplicable(entry, command.error());
            auto outcome = batch.state.apply(*command, entry.term);
            batch.results.emplace_back(command->id, outcome.result);
            append_deltas(batch, std::move(outcome));
            return {};
        }
    }
    return inapplicable(entry, {ErrorCode::kFormat, fmt::format("log entry of unknown kind {}",
                                                                static_cast<int>(entry.kind))});
}

}  // namespace qdrantd::consensus
