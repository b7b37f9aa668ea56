// SPDX-License-Identifier: Apache-2.0
// Connects the peer server to this peer's consensus.
// Thread safety: as for PeerHandler.
// Ownership: borrows both arguments until the server that uses the handler has stopped.
#pragma once

#include <memory>
#include <string>

#include <qdrantd/consensus/consensus.hpp>
#include <qdrantd/p2p/channels.hpp>
#include <qdrantd/p2p/server.hpp>

namespace qdrantd::p2p {

/// `version` is this program's version, which is reported to other peers.
std::unique_ptr<PeerHandler> make_consensus_handler(consensus::Consensus& consensus,
                                                    Channels& channels, std::string version);

}  // namespace qdrantd::p2p
