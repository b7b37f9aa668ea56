// SPDX-License-Identifier: Apache-2.0
// The primary's send path. Entries go to every replica that is not dead, in parallel with the local
// write and within the in-flight limits.
#include <algorithm>

#include <qdrantd/base/assert.hpp>

#include "replication/core.hpp"

namespace qdrantd::replication {

void Core::send_appends() {
    // The epoch must be durable before this primary announces it.
    if (!primary_term_ || durable_hard_state_.epoch < primary_term_->epoch) return;
    const bool heartbeat_due = ticks_ - primary_term_->heartbeat >= config_.heartbeat_ticks;
    if (heartbeat_due) primary_term_->heartbeat = ticks_;
    // A commit is normally announced once it is applied here, so that reads on the primary need not
    // wait. Heartbeats announce it regardless, because applying may keep failing for a long time.
    expose(heartbeat_due ? committed() : std::min(committed(), applied_));
    for (auto& [peer, progress] : primary_term_->replicas) {
        const auto* replica = set_.find(peer);
        QD_ASSERT(replica != nullptr);
        if (replica->state == ReplicaState::kDead || replica->state == ReplicaState::kDropped)
            continue;
        if (heartbeat_due) progress.probe_sent = false;
        bool sent = false;
        while (send_next(peer, progress))
            sent = true;
        const bool update_due =
            progress.commit_update_due && (progress.wants_commit_update || config_.eager);
        if (!sent && (heartbeat_due || update_due)) {
            send_empty(peer, progress);
            sent = true;
        }
        if (sent) progress.commit_update_due = false;
    }
}

/// Returns true if entries or a probe were sent.
bool Core::send_next(PeerId peer, Progress& progress) {
    if (progress.state == ProgressState::kTransfer) return false;
    if (progress.next < log_.first()) {
        enter_transfer(peer, progress, false);
        return false;
    }
    const bool probe = progress.state == ProgressState::kProbe;
    if (probe ? progress.probe_sent
              : (progress.next > log_.last().seq ||
                 progress.inflight.size() >= config_.inflight_messages_max))
        return false;
    auto message = make_append(peer, previous(progress.next));
    if (progress.next >= log_.memory_first()) {
        message.entries = log_.copy(progress.next, log_.last().seq, config_.message_bytes_max,
                                    config_.message_entries_max);
    } else {
        // The driver reads these entries from disk and may send fewer, so only one message is in
        // flight.
        progress.state = ProgressState::kProbe;
        const auto last_max = progress.next.value + config_.message_entries_max - 1;
        message.fill_through = std::min(OpSeq(last_max), log_.durable());
    }
    if (progress.state == ProgressState::kStream) {
        progress.next = next(message.entries.back().position.seq);
        progress.inflight.push_back(previous(progress.next));
    } else {
        progress.probe_sent = true;
    }
    messages_.push_back(std::move(message));
    return true;
}

/// Sends a heartbeat that carries the commit index.
void Core::send_empty(PeerId peer, Progress& progress) {
    auto previous_seq = previous(progress.next);
    if (progress.state == ProgressState::kTransfer) {
        // Probe the end of the log, so that the response reveals when the snapshot is installed.
        previous_seq = log_.last().seq;
        if (ticks_ - progress.resync_requested_tick >= config_.transfer_request_ticks)
            enter_transfer(peer, progress, progress.rebuild);
    }
    auto message = make_append(peer, previous_seq);
    if (progress.state == ProgressState::kTransfer && progress.rebuild)
        message.history = log_.history().newest(config_.reported_epochs_max);
    messages_.push_back(std::move(message));
}

Message Core::make_append(PeerId peer, OpSeq previous_seq) const {
    auto message = make(MessageKind::kAppend, peer);
    const auto epoch = log_.history().epoch_at(previous_seq);
    QD_ASSERT(epoch.has_value());
    message.previous = {*epoch, previous_seq};
    message.committed = primary_term_->exposed;
    return message;
}

}  // namespace qdrantd::replication
