// SPDX-License-Identifier: Apache-2.0
// Several Nodes over a network in memory, driven by hand from a seed; for tests. After every step
// it checks what must always hold: one vote per peer and term, equal states at equal index, an
// applied index that never falls in one life.
// How to use: found() the first peer, join() others, tick() or run_until(). Thread safety: none.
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
    /// Gives the opener of a peer's store and the path of its mark.
    using Disks = std::function<std::pair<DurableMeta::Opener, std::string>(PeerId)>;

    /// Without `disks` every peer has one in memory.
    explicit NodeCluster(std::uint64_t seed, Disks disks = {});
    ~NodeCluster();

    struct Peer;

    void found(PeerId peer);
    /// Opens the store anew and joins; false when that failed.
    bool join(PeerId peer, const JoinResult& answer, const std::string& uri = "");
    /// Asks `by` until it has answered; then the peer joins. False when refused or too slow.
    bool admit_and_join(PeerId peer, PeerId by);
    void crash(PeerId peer);
    /// From its disk. False when that failed.
    bool restart(PeerId peer, const Start& start = Restart{});
    /// Forgets the disk of a peer that is down.
    void wipe(PeerId peer);

    /// One tick of every peer that is up, and all messages that the network delivers meanwhile.
    void tick();
    /// True when `done` came true within `ticks`.
    bool run_until(const std::function<bool()>& done, int ticks = 600);
    void run(int ticks);

    /// Answers are kept under the returned number.
    std::size_t propose(PeerId by, meta::Change change, int ticks = 100);
    [[nodiscard]] const std::optional<Result<bool>>& answer(std::size_t number) const {
        return answers_[number];
    }
    /// Proposes, runs, and gives the answer.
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
    /// What stopped the peer's lane.
    [[nodiscard]] const std::optional<Error>& failure(PeerId peer) const;
    /// All that are up have applied the same and agree on a leader.
    [[nodiscard]] bool converged() const;
    static std::string uri_of(PeerId peer);
    Deadline in_ticks(int ticks) const { return Deadline::at(now_ + tick_ * ticks); }

    /// Of messages: lost, delivered twice, delivered out of order.
    double loss = 0;
    double duplication = 0;
    double reordering = 0;
    std::function<bool(const raft::Message&)> cut;  // true: never arrives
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
    std::deque<std::optional<Result<bool>>> answers_;
};

}  // namespace qdrantd::consensus
