// SPDX-License-Identifier: Apache-2.0
// What a primary sends, and to whom: entries to every copy that is not Dead, at the same time as to
// its own disk, within the limits of what may be under way.
#include <algorithm>

#include <qdrantd/base/assert.hpp>

#include "replication/core.hpp"

namespace qdrantd::replication {

void Core::send_appends() {
    // The epoch must outlive a crash before anyone hears of it from here.
    if (!primary_term_ || durable_hard_state_.epoch < primary_term_->epoch) return;
    const bool beat = ticks_ - primary_term_->heartbeat >= config_.heartbeat_ticks;
    if (beat) primary_term_->heartbeat = ticks_;
    // Told once it is applied here, so that reads at the primary need not wait for that; with a
    // sign of life in any case, since an application may fail for long.
    expose(beat ? committed() : std::min(committed(), applied_));
    for (auto& [peer, progress] : primary_term_->replicas) {
        const auto* copy = set_.find(peer);
        QD_ASSERT(copy != nullptr);
        if (copy->state == ReplicaState::kDead || copy->state == ReplicaState::kDropped) continue;
        if (beat) progress.probe_sent = false;
        bool sent = false;
        while (send_next(peer, progress))
            sent = true;
        const bool tell = progress.commit_update_due && (progress.wants_commit_update || config_.eager);
        if (!sent && (beat || tell)) {
            send_empty(peer, progress);
            sent = true;
        }
        if (sent) progress.commit_update_due = false;
    }
}

/// True if entries, or a probe, were sent.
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
        // From the disk. How much the driver can put in is not known here, so one at a time.
        progress.state = ProgressState::kProbe;
        const auto most = progress.next.value + config_.message_entries_max - 1;
        message.fill_through = std::min(OpSeq(most), log_.durable());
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

/// A sign of life that carries the confirmed mark.
void Core::send_empty(PeerId peer, Progress& progress) {
    auto at = previous(progress.next);
    if (progress.state == ProgressState::kTransfer) {
        // At the end of the log, so that the answer tells when the state has arrived.
        at = log_.last().seq;
        if (ticks_ - progress.resync_requested_tick >= config_.transfer_request_ticks)
            enter_transfer(peer, progress, progress.rebuild);
    }
    auto message = make_append(peer, at);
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
