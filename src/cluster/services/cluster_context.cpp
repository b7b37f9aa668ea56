// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/services/cluster_context.hpp>

#include <qdrantd/base/concurrency/gather.hpp>

namespace qdrantd::cluster {

std::vector<PeerId> ClusterContext::other_members() const {
    std::vector<PeerId> others;
    if (calls == nullptr) return others;
    const auto metadata = log->published();
    for (const auto& [peer, uri] : metadata->state.peers()) {
        if (peer != self) others.push_back(peer);
    }
    return others;
}

void ClusterContext::request_reports(const meta::State& state, const Deadline& deadline,
                                     Reply<PeerReports> reply) const {
    using Entry = std::pair<PeerId, Result<consensus::PeerReport>>;
    const auto gather = Gather<Entry>::make(
        state.peers().size() - state.peers().count(self),
        [reply = std::move(reply)](const Result<std::vector<Entry>>& entries) mutable {
            reply(PeerReports(entries->begin(), entries->end()));
        });
    std::size_t index = 0;
    for (const auto& [peer, uri] : state.peers()) {
        if (peer == self) continue;
        transport->request_report(peer, deadline,
                                  [peer = peer, part = gather->part(index++)](
                                      Result<consensus::PeerReport> report) mutable {
                                      part(Entry(peer, std::move(report)));
                                  });
    }
}

}  // namespace qdrantd::cluster
