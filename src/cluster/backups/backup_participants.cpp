// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/backup_participants.hpp"

#include <algorithm>
#include <thread>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kProgressPollMin = std::chrono::milliseconds(10);
constexpr Duration kProgressPollMax = std::chrono::milliseconds(500);
constexpr Duration kEndTimeout = std::chrono::seconds(5);
constexpr Duration kProgressTimeout = std::chrono::seconds(10);
/// How long to keep polling a peer that does not respond, although it does not refuse connections.
constexpr Duration kUnresponsiveTimeout = std::chrono::seconds(30);

Error with_peer_context(PeerId peer, Error error) {
    if (error.code == ErrorCode::kUnsupported)
        error.message = "it runs an older version, which does not support backups";
    error.message = fmt::format("peer {}: {}", peer.value, error.message);
    return error;
}

}  // namespace

std::vector<PeerId> BackupParticipants::members() const {
    std::vector<PeerId> peers{self_};
    if (calls_ == nullptr) return peers;
    for (const auto& [peer, uri] : log_.published()->state.peers()) {
        if (peer != self_ && !calls_->connection_refused(peer) && !calls_->unresponsive(peer))
            peers.push_back(peer);
    }
    return peers;
}

BackupParticipants::Responses BackupParticipants::call_each(
    const std::map<PeerId, BackupRequest>& calls, Duration timeout) const {
    using Response = PeerResponse<BackupResponse>;
    auto all = sync_wait<std::vector<Response>>([&](Reply<std::vector<Response>> done) {
        const auto gather = Gather<Response>::make(calls.size(), std::move(done));
        for (std::size_t i = 0; const auto& [peer, request] : calls) {
            Reply<BackupResponse> reply =
                [to = peer, part = gather->part(i++)](Result<BackupResponse> result) mutable {
                    part(Response{to, std::move(result)});
                };
            if (peer == self_) {
                local_.handle(request, std::move(reply));
            } else {
                kBackupMethod.call(*calls_, peer, request, Deadline::after(timeout),
                                   std::move(reply));
            }
        }
    });
    Responses responses;
    for (auto& [peer, result] : *all)
        responses.emplace(
            peer, result.ok() ? std::move(result) : with_peer_context(peer, result.error()));
    return responses;
}

BackupParticipants::Responses BackupParticipants::broadcast(const std::vector<PeerId>& peers,
                                                            const BackupRequest& request,
                                                            Duration timeout) const {
    std::map<PeerId, BackupRequest> calls;
    for (const auto peer : peers)
        calls.emplace(peer, request);
    return call_each(calls, timeout);
}

void BackupParticipants::end(const std::vector<PeerId>& peers, std::uint64_t run) const {
    static_cast<void>(broadcast(peers, {BackupStep::kEnd, run}, kEndTimeout));
}

Result<std::map<PeerId, BackupResponse>> BackupParticipants::wait_for_work(
    const std::vector<PeerId>& peers, std::uint64_t run,
    const std::function<Status(const BackupResponse& sums)>& on_progress) const {
    std::map<PeerId, BackupResponse> last;
    std::map<PeerId, Deadline> give_up_at;
    const BackupRequest request{BackupStep::kProgress, run};
    for (auto pause = kProgressPollMin;; pause = std::min(2 * pause, kProgressPollMax)) {
        std::vector<PeerId> unfinished;
        for (const auto peer : peers) {
            if (!last[peer].affirmative) unfinished.push_back(peer);
        }
        for (auto& [peer, response] : broadcast(unfinished, request, kProgressTimeout)) {
            if (response.ok()) {
                give_up_at.erase(peer);
                last[peer] = *std::move(response);
                continue;
            }
            const auto code = response.error().code;
            const bool transient = code == ErrorCode::kUnavailable || code == ErrorCode::kTimeout;
            const auto until =
                give_up_at.emplace(peer, Deadline::after(kUnresponsiveTimeout)).first;
            if (!transient || is_down(peer) || until->second.passed())
                return std::move(response).error();
        }
        BackupResponse sums;
        bool ended = true;
        for (const auto& [peer, response] : last) {
            ended = ended && response.affirmative;
            sums.done += response.done;
            sums.total += response.total;
            sums.uploaded_bytes += response.uploaded_bytes;
        }
        QD_TRY(on_progress(sums));
        if (ended) return last;
        std::this_thread::sleep_for(pause);
    }
}

Status first_peer_error(const BackupParticipants::Responses& responses) {
    for (const auto& [peer, response] : responses)
        QD_TRY(response);
    return {};
}

}  // namespace qdrantd::cluster
