// SPDX-License-Identifier: Apache-2.0
// The controller on the consensus leader: who reigns over each shard, which silent copies leave,
// which proposals of copies go into the log, which dead copies begin to catch up, and the serving
// leases. Pure: time and inputs are handed in.
// How to use: make one at each election; feed it reports and proposals; put what next() gives into
// ONE entry and tell settled() its outcome; answer requests for leases with grant(), after a
// barrier that began when the request had come. Thread safety: none. Ownership: values.
// Errors: none. Units: times of the leader's monotonic clock. Invariants: a shard has at most one
// change of unknown outcome from here; every removal is held in the grantor from before it is
// proposed until its set has moved, or it is known that the entry never comes. Source:
// docs/replication.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include <qdrantd/cluster/copies/reign_balance.hpp>
#include <qdrantd/cluster/copies/replica_wire.hpp>
#include <qdrantd/common/clock.hpp>
#include <qdrantd/replication/takeover.hpp>

namespace qdrantd::cluster {

class Controller {
  public:
    struct Options {
        replication::TakeoverLimits limits;
        /// A dead copy rests so long before it catches up.
        Duration rest_of_dead = std::chrono::seconds(1);
        /// Who is heard again after so long was away.
        Duration back_after = std::chrono::seconds(1);
        /// A copy whose peer refuses connections so long leaves; its process is gone.
        Duration refusal = std::chrono::milliseconds(500);
        /// A catching up whose copy is silent so long is given up.
        Duration catch_up_silence = std::chrono::seconds(5);
        /// A copy that catches up and whose log does not grow so long leaves room for others.
        Duration moves_within = std::chrono::seconds(5);
        /// It is given up after this time, and rests longer each time until it is in sync.
        Duration stalled = std::chrono::seconds(30);
        Duration rest_max = std::chrono::minutes(5);
        /// A copy that has everything is active once its index is as complete as those of the
        /// others; at the latest when what is missing did not shrink for the one time, or after the
        /// other, so that constant writes cannot keep a transfer open for ever.
        Duration linking_stalled = std::chrono::seconds(30);
        Duration linking_max = std::chrono::minutes(15);
        /// A change whose outcome is unknown is proposed again after this time.
        Duration again_after = std::chrono::seconds(5);
        /// A change of which nobody told the outcome counts as unknown after this time.
        Duration outcome_lost = std::chrono::seconds(15);
        std::size_t changes_max = 256;  // of one entry
        /// A leader that hears the others first waits so long for one that is silent.
        Duration hearing = std::chrono::seconds(3);
        /// Copies of one collection that catch up at one time, to a peer and from one. 0: never.
        std::uint32_t incoming_max = 1;
        std::uint32_t outgoing_max = 1;
        /// A replica without free space may recover once after a restart if it lacks at most this
        /// many log entries.
        std::uint64_t full_replica_lag_max = 100;
        ReignBalance::Options balance;
    };
    using Refuses = std::function<bool(PeerId)>;

    /// `hears_first`: copies may have taken writes alone of which this leader has yet to hear.
    /// Until the members of all sets have reported, or are away, nothing is changed and no lease
    /// granted.
    Controller(TimePoint elected, Options options, bool hears_first = false)
        : hears_(hears_first),
          options_(options),
          elected_(elected),
          last_turn_(elected),
          grantor_(elected, 0),
          balance_(options.balance) {}

    /// Whether more is to be expected of the peer soon: its process is new, was silent, or is about
    /// to end.
    bool on_report(PeerId from, const PeerStanding& report, const SetTable& table, TimePoint now);
    void on_proposals(const std::vector<ShardChange>& changes, const SetTable& table);

    /// The changes of the next entry; empty when there is nothing to do. They are open from now on.
    std::vector<ShardChange> next(const SetTable& table, const Refuses& refuses, TimePoint now);
    /// The entry of these changes was applied, by `table` at the latest.
    void settled(const std::vector<ShardChange>& changes, const SetTable& table);
    /// It is not known whether it was, or will be.
    void in_doubt(const std::vector<ShardChange>& changes);
    /// Entries in doubt that keep a peer from its lease. One that is proposed from now on, whatever
    /// it holds, follows them in the log if they are there at all: tell passed() once it is
    /// applied.
    [[nodiscard]] std::vector<std::uint64_t> doubtful() const;
    void passed(const std::vector<std::uint64_t>& numbers, const SetTable& table);

    /// Shards whose reigning copies are to hand over, so that each peer has its share of the work.
    std::vector<HandBack> hand_backs(const SetTable& table, const Refuses& refuses, TimePoint now);

    /// `index` covers everything committed when the request came; the barrier that found it began
    /// after that, in this leader's term, and so proves that the term's first entry is applied.
    std::optional<replication::LeaseGrant> grant(const replication::LeaseRequest& request,
                                                 std::uint64_t index, TimePoint now);

  private:
    struct Seen {
        TimePoint heard;
        replication::ProcessStart start;  // 0: not heard since the election
        bool leaves = false;
        std::map<ShardName, replication::ReplicaReport> reports;
        /// Since when whole reports leave out a copy that the sets name.
        std::map<ShardName, TimePoint> absent;
        /// The replicas that this process has run without free space while they were not dead.
        std::set<ShardName> ran_full;
    };
    struct Open {
        replication::SetChange change;
        TimePoint proposed;
        bool unknown = false;
    };
    struct Hold {
        ShardName shard;
        replication::SetChange change;
        std::vector<PeerId> peers;
        std::uint64_t number = 0;  // tells equal changes apart
        bool in_doubt = false;
    };
    /// Of a copy that catches up.
    struct Growth {
        OpSeq logged;
        TimePoint moved{};
        std::uint32_t given_up = 0;  // in a row
        bool catches_up = false;
    };
    /// Of a copy in the set whose index catches up.
    struct Linking {
        TimePoint since;
        TimePoint shrank;
        std::uint64_t least = UINT64_MAX;
    };
    using CopyName = std::pair<ShardName, PeerId>;
    /// Transfers under way of one collection, at one peer.
    using Load = std::map<std::pair<std::uint64_t, PeerId>, std::uint32_t>;

    [[nodiscard]] bool has_heard(const SetTable& table, const std::map<PeerId, bool>& refusing,
                                 TimePoint now) const;
    void note_branch(PeerId from, const ShardReport& report, const replication::ReplicaSet& set);
    void forget_branches(const std::map<PeerId, bool>& refusing, TimePoint now);
    static void note_absent(PeerId peer, Seen& seen, const SetTable& table, TimePoint now);
    void forgive_own_pause(TimePoint now);
    [[nodiscard]] std::map<PeerId, bool> note_refusals(const SetTable& table,
                                                       const Refuses& refuses, TimePoint now);
    void close_moved(const SetTable& table);
    void release(const std::vector<ShardChange>& changes, const SetTable& table);
    void doubt(const ShardName& shard, const replication::SetChange& change);
    /// Ends the holds that `is_over`: their entries are applied by `table`, or never will be.
    template <typename IsOver>
    void end_holds(const SetTable& table, IsOver is_over);
    [[nodiscard]] replication::PeerViews views_of(const ShardName& shard,
                                                  const replication::ReplicaSet& set,
                                                  const Refuses& refuses, TimePoint now) const;
    [[nodiscard]] bool was_started_anew(const ShardName& shard,
                                        const replication::ReplicaSet& set) const;
    [[nodiscard]] std::optional<replication::SetChange> change_for(
        const ShardName& shard, const replication::ReplicaSet& set, const Refuses& refuses,
        TimePoint now);
    [[nodiscard]] std::optional<replication::SetChange> proposed_for(
        const ShardName& shard, const replication::ReplicaSet& set,
        const replication::PeerViews& views);
    [[nodiscard]] std::optional<replication::SetChange> activation_for(
        const ShardName& shard, const replication::ReplicaSet& set,
        const replication::PeerViews& views, TimePoint now);
    [[nodiscard]] std::optional<replication::SetChange> recovery_for(
        const ShardName& shard, const replication::ReplicaSet& set,
        const replication::PeerViews& views, TimePoint now);
    /// REQUIRES: the replica and the primary have reported.
    [[nodiscard]] bool has_space_to_recover(const CopyName& name, PeerId primary,
                                            const replication::PeerViews& views) const;
    [[nodiscard]] bool has_room(const ShardName& shard, PeerId from, PeerId to) const;
    void count_transfers(const SetTable& table, TimePoint now);
    /// Whether its log grew, or a whole state came to it, within that time.
    bool is_moving(const CopyName& name, Duration within, TimePoint now) const;
    void note_growth(const SetTable& table, TimePoint now);
    [[nodiscard]] Duration rest_of(const CopyName& name) const;
    void open(const ShardName& shard, const replication::ReplicaSet& set,
              replication::SetChange& change, TimePoint now);

    /// A member that took writes alone; nobody has a lease until it is adopted.
    struct Branched {
        PeerId peer;
        replication::SetVersion version;  // of the set that has it
    };

    bool hears_ = false;
    std::map<ShardName, Branched> branched_;
    std::set<CopyName> without_rest_;  // of adopted shards: they catch up at once
    const Options options_;
    const TimePoint elected_;
    TimePoint last_turn_;
    replication::LeaseGrantor grantor_;
    std::map<PeerId, Seen> peers_;
    std::map<ShardName, std::vector<replication::SetChange>> proposals_;
    std::map<ShardName, Open> open_;
    std::vector<Hold> holds_;
    std::uint64_t next_hold_ = 1;
    std::map<CopyName, TimePoint> dead_since_;
    std::map<PeerId, TimePoint> refusing_since_;
    std::map<CopyName, Growth> growth_;
    std::map<CopyName, Linking> linking_;
    ReignBalance balance_;
    Load incoming_;
    Load outgoing_;
};

}  // namespace qdrantd::cluster
