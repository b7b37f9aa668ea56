// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/calls/wait_reconciled.hpp>

#include <algorithm>
#include <vector>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kQuestionVersion = 1;
/// To tell shards takes some milliseconds, unless one is being opened.
constexpr Duration kSettledWait = std::chrono::seconds(5);

}  // namespace

void wait_reconciled_on_peers(PeerCalls* calls, PeerId self, const consensus::MetaSnapshot& now,
                            std::uint64_t uid, Deadline deadline, UniqueFunction<void()> done) {
    std::vector<PeerId> peers;
    if (calls != nullptr) {
        for (const auto& [peer, uri] : now.state.peers()) {
            if (peer != self && !calls->connection_refused(peer) && !calls->unresponsive(peer))
                peers.push_back(peer);
        }
    }
    auto gather = Gather<bool>::make(
        peers.size(),
        [done = std::move(done)](const Result<std::vector<bool>>&) mutable { done(); });
    std::string question;
    ByteWriter out(question);
    out.u8(kQuestionVersion);
    out.varint(uid);
    out.varint(now.index);
    const auto until =
        Deadline::at(std::min(deadline.when(), Deadline::after(kSettledWait).when()));
    for (std::size_t i = 0; i < peers.size(); ++i) {
        calls->call(
            peers[i], CallKind::kWaitReconciled, question, until,
            [peer = peers[i], part = gather->part(i)](const Result<std::string>& settled) mutable {
                if (!settled.ok()) {
                    log_warn("cluster", "peer_not_settled", "peer={} error={:?}", peer.value,
                             describe(settled.error()));
                }
                part(true);
            });
    }
}

Result<WaitReconciledRequest> decode_wait_reconciled_request(std::string_view bytes) {
    ByteReader in(bytes);
    WaitReconciledRequest question;
    const bool known = in.u8() == kQuestionVersion;
    question.uid = in.varint();
    question.index = in.varint();
    if (known && in.ok() && in.at_end()) return question;
    return Error{ErrorCode::kFormat, "a question about the metadata is damaged"};
}

}  // namespace qdrantd::cluster
