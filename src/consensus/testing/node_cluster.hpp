// SPDX-License-Identifier: Apache-2.0
// Several Nodes on an in-memory network, driven deterministically from a seed, for tests. After
// every step it checks the invariants: one vote per peer and term, equal states at equal indexes,
// and an applied index that never decreases while a peer runs. Call bootstrap() for the first peer
// and join() for the others, then tick() or run_until().
// Thread safety: none.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/storage/memory_store.hpp>

#include "consensus/node.hpp"

namespace qdrantd::consensus {

class NodeCluster {
  public:
    /// Returns the opener of a peer's store and the path of its watermark.
    using Disks = std::function<std::pair<DurableMeta::Opener, std::string>(PeerId)>;

    /// Without `disks`, every peer has an in-memory store.
    explicit NodeCluster(std::uint64_t seed, Disks disks = {});
    ~NodeCluster();

    struct Peer;

    void bootstrap(PeerId peer);
    /// Reopens the store and joins. Returns false on failure.
    bool join(PeerId peer, const JoinResult& admission, const std::string& uri = "");
    /// Has `by` admit the peer, which then joins. Returns false on rejection or timeout.
    bool admit_and_join(PeerId peer, PeerId by);
    void crash(PeerId peer);
    /// Restarts the peer from its disk. Returns false on failure.
    bool restart(PeerId peer, const Start& start = Restart{});
    /// Erases the disk of a peer that is down.
    void wipe(PeerId peer);

    /// Ticks every running peer once and delivers the resulting messages.
    void tick();
    /// Returns whether `done` became true within `ticks`.
    bool run_until(const std::function<bool()>& done, int ticks = 600);
    void run(int ticks);

    /// Returns a number under which result_of() provides the result.
    std::size_t propose(PeerId by, meta::Change change, int ticks = 100);
    [[nodiscard]] const std::optional<Result<bool>>& result_of(std::size_t number) const {
        return results_[number];
    }
    /// Proposes the change and runs until it has a result.
    Result<bool> change(PeerId by, meta::Change change);
    Result<bool> remove(PeerId by, PeerId peer, bool force = false);
    Result<std::uint64_t> barrier(PeerId by);

    [[nodiscard]] PeerId leader() const;
    [[nodiscard]] bool is_up(PeerId peer) const;
    Node& node(PeerId peer);
    DurableMeta& store(PeerId peer);
    storage::MemoryStore& disk(PeerId peer);
    [[nodiscard]] std::set<PeerId> up() const;
    [[nodiscard]] std::shared_ptr<const MetaSnapshot> published(PeerId peer) const;
    [[nodiscard]] std::size_t replacements(PeerId peer) const;
    /// Returns the error that stopped the peer, if any.
    [[nodiscard]] const std::optional<Error>& failure(PeerId peer) const;
    /// Returns whether all running peers have applied the same entries and agree on a leader.
    [[nodiscard]] bool converged() const;
    static std::string uri_of(PeerId peer);
    Deadline in_ticks(int ticks) const { return Deadline::at(now_ + tick_ * ticks); }

    /// The probabilities that a message is lost, duplicated or reordered.
    double loss = 0;
    double duplication = 0;
    double reordering = 0;
    std::function<bool(const raft::Message&)> cut;  // Drops the messages for which it is true.
    ConsensusOptions options;

  private:
    void process_ready(Peer& peer);
    void deliver();
    void watch(const raft::Message& message);
    void check(Peer& peer);
    Peer& at(PeerId peer);
    [[nodiscard]] const Peer& at(PeerId peer) const;
    bool open_store(Peer& peer);
    bool begin(Peer& peer, const Start& start);

    Random random_;
    Disks disks_;
    Duration tick_ = std::chrono::milliseconds(100);
    TimePoint now_{std::chrono::seconds(1)};
    std::map<PeerId, std::unique_ptr<Peer>> peers_;
    std::deque<raft::Message> network_;
    std::map<std::pair<PeerId, raft::Term>, PeerId> votes_;
    std::map<raft::Index, std::uint64_t> hashes_;
    std::deque<std::optional<Result<bool>>> results_;
};

}  // namespace qdrantd::consensus
