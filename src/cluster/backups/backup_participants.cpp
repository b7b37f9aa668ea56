// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/backup_participants.hpp"

#include <algorithm>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

#include <fmt/core.h>

namespace qdrantd::cluster {

namespace {

constexpr Duration kFirstLook = std::chrono::milliseconds(10);
constexpr Duration kLastLook = std::chrono::milliseconds(500);
constexpr Duration kEndTime = std::chrono::seconds(5);
constexpr Duration kProgressTime = std::chrono::seconds(10);
/// For a peer that does not answer, though its port does not refuse.
constexpr Duration kSilenceMax = std::chrono::seconds(30);

struct AnswerInbox {
    std::mutex mutex;
    std::condition_variable came;
    BackupParticipants::Responses answers;
};

Error of_peer(PeerId peer, Error error) {
    if (error.code == ErrorCode::kUnsupported)
        error.message = "it runs an older version, which makes no backups";
    error.message = fmt::format("peer {}: {}", peer.value, error.message);
    return error;
}

}  // namespace

std::vector<PeerId> BackupParticipants::members() const {
    std::vector<PeerId> peers{self_};
    if (calls_ == nullptr) return peers;
    for (const auto& [peer, uri] : log_.published()->state.peers()) {
        if (peer != self_ && !calls_->connection_refused(peer) && !calls_->unresponsive(peer)) peers.push_back(peer);
    }
    return peers;
}

BackupParticipants::Responses BackupParticipants::call_each(const std::map<PeerId, BackupRequest>& calls,
                                      Duration time) const {
    const auto inbox = std::make_shared<AnswerInbox>();
    for (const auto& [peer, call] : calls) {
        Reply<std::string> reply = [inbox, peer = peer](const Result<std::string>& bytes) {
            const std::lock_guard lock(inbox->mutex);
            inbox->answers.emplace(peer, bytes.ok()
                                             ? decode_backup_response(*bytes)
                                             : Result<BackupResponse>(of_peer(peer, bytes.error())));
            inbox->came.notify_one();
        };
        if (peer == self_) {
            local_.handle(encode(call), std::move(reply));
        } else {
            calls_->call(peer, CallKind::kBackup, encode(call), Deadline::after(time),
                         std::move(reply));
        }
    }
    std::unique_lock lock(inbox->mutex);
    inbox->came.wait(lock, [&] { return inbox->answers.size() == calls.size(); });
    return std::move(inbox->answers);
}

BackupParticipants::Responses BackupParticipants::broadcast(const std::vector<PeerId>& peers, const BackupRequest& call,
                                          Duration time) const {
    std::map<PeerId, BackupRequest> calls;
    for (const auto peer : peers)
        calls.emplace(peer, call);
    return call_each(calls, time);
}

void BackupParticipants::end(const std::vector<PeerId>& peers, std::uint64_t run) const {
    BackupRequest call;
    call.step = BackupStep::kEnd;
    call.run = run;
    static_cast<void>(broadcast(peers, call, kEndTime));
}

Result<std::map<PeerId, BackupResponse>> BackupParticipants::wait_for_work(
    const std::vector<PeerId>& peers, std::uint64_t run,
    const std::function<Status(const BackupResponse& sums)>& on_progress) const {
    std::map<PeerId, BackupResponse> last;
    std::map<PeerId, Deadline> silent_until;
    BackupRequest call;
    call.step = BackupStep::kProgress;
    call.run = run;
    for (auto pause = kFirstLook;; pause = std::min(2 * pause, kLastLook)) {
        std::vector<PeerId> open;
        for (const auto peer : peers) {
            if (!last[peer].affirmative) open.push_back(peer);
        }
        for (auto& [peer, answer] : broadcast(open, call, kProgressTime)) {
            if (answer.ok()) {
                silent_until.erase(peer);
                last[peer] = *std::move(answer);
                continue;
            }
            const auto code = answer.error().code;
            const bool may_pass = code == ErrorCode::kUnavailable || code == ErrorCode::kTimeout;
            const auto until = silent_until.emplace(peer, Deadline::after(kSilenceMax)).first;
            if (!may_pass || is_gone(peer) || until->second.passed())
                return std::move(answer).error();
        }
        BackupResponse sums;
        bool ended = true;
        for (const auto& [peer, answer] : last) {
            ended = ended && answer.affirmative;
            sums.done += answer.done;
            sums.total += answer.total;
            sums.uploaded_bytes += answer.uploaded_bytes;
        }
        QD_TRY(on_progress(sums));
        if (ended) return last;
        std::this_thread::sleep_for(pause);
    }
}

Status first_peer_error(const BackupParticipants::Responses& answers) {
    for (const auto& [peer, answer] : answers)
        QD_TRY(answer);
    return {};
}

}  // namespace qdrantd::cluster
