// SPDX-License-Identifier: Apache-2.0
// The client of a shard with copies. Writes go to the primary under one operation id and are tried
// again over takeovers until their deadline. Reads go to the copy here where it can show that it
// has every acknowledged write, else to one that can, the primary first, and wait for one over a
// takeover; only a peer that is cut off from the majority answers from what is there, where its log
// holds no more than that. How to use: as any ShardClient. Thread safety: all methods. Ownership:
// shares Parts with what is under way, which ends with Parts::open. Errors: those of the copies;
// kUnavailable where no primary takes a write, no copy can show what it has and the caller wants
// that, or the process ends. Source: docs/replication.md.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include <qdrantd/cluster/routing/in_flight_requests.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::cluster {

class ReplicaRouter final : public collection::ShardClient {
  public:
    struct Dependencies {
        PeerId self;
        ShardId shard;
        /// As applied here; never null.
        std::function<std::shared_ptr<const replication::ReplicaSet>()> set;
        /// The copy of a peer; null when there is none to be asked. Must not block.
        std::function<std::shared_ptr<collection::ShardClient>(PeerId)> replica_on;
        std::function<bool(PeerId)> connection_refused;  // its process is gone
        /// It gives no sign of life; see PeerCalls.
        std::function<bool(PeerId)> unresponsive = [](PeerId) { return false; };
        std::function<OperationId()> next_id;
        /// Whether a leader that a majority follows is known.
        std::function<bool()> majority;
        /// Whether this peer has had no serving lease for so long that reads are answered from what
        /// is there.
        std::function<bool()> cut_off;
        /// A write waits, and nobody has confirmed it for a moment; or a read waits for what is
        /// logged here. Without a majority a copy may take the shard alone, and `set` names that
        /// one then.
        std::function<void()> on_commit_stalled = [] {};
        /// Why no copy does; nothing while one does or may yet, empty where that is not known.
        std::function<std::optional<std::string>()> why_no_degraded_primary = [] { return std::string(); };
        /// Whether the copy here has logged what it cannot show, and what may be acknowledged.
        std::function<bool()> has_uncommitted_tail = [] { return false; };
        /// Whether the replica on that peer was reported as corrupt and closed.
        std::function<bool(PeerId)> is_corrupt = [](PeerId) { return false; };
        Executor* retries = nullptr;  // carries second tries out
        /// All above is used under its passes; closed before that goes. Null: made here.
        std::shared_ptr<InFlightRequests> open;
        Duration write_check_interval = std::chrono::milliseconds(250);
        /// An answer of another peer that is out so long is asked for elsewhere, too.
        Duration read_hedge_delay = std::chrono::seconds(1);
        /// Reads wait so long for a copy that can show what it has: longer than a takeover takes.
        Duration read_retry_timeout = std::chrono::seconds(30);
        Duration read_backoff_max = std::chrono::milliseconds(200);
        Duration no_quorum_timeout = std::chrono::seconds(10);
        /// Beyond that a write waits so long for a copy that may take it alone.
        Duration degraded_primary_timeout = std::chrono::seconds(6);
        /// Within this time another copy reigns that has room on its disk, if there is one.
        Duration disk_full_failover_timeout = std::chrono::seconds(5);
        /// A report of corruption is renewed within this time, unless the replica was repaired.
        Duration corruption_report_interval = std::chrono::seconds(4);
        /// Within this time copies that hold up others are out of the set.
        Duration lagging_replica_timeout = std::chrono::seconds(10);
    };
    explicit ReplicaRouter(Dependencies deps);

    /// An error where every process that holds a copy in sync is gone or silent.
    [[nodiscard]] Status usable() const override;
    void update(model::UpdateOperation operation, collection::WriteOptions options,
                Reply<model::UpdateResult> reply) override;
    void query(model::QueryRequest request, collection::ReadOptions options,
               Reply<std::vector<model::ScoredPoint>> reply) override;
    void term_statistics(model::QueryRequest request, collection::ReadOptions options,
                         Reply<model::TermStatistics> reply) override;
    void retrieve(model::RetrieveRequest request, collection::ReadOptions options,
                  Reply<std::vector<model::Record>> reply) override;
    void scroll(model::ScrollRequest request, collection::ReadOptions options,
                Reply<model::ScrollPage> reply) override;
    void count(model::CountRequest request, collection::ReadOptions options,
               Reply<std::uint64_t> reply) override;
    void facet(model::FacetRequest request, collection::ReadOptions options,
               Reply<std::vector<model::FacetHit>> reply) override;
    void info(collection::ReadOptions options, Reply<shard::ShardInfo> reply) override;
    void sizes(collection::ReadOptions options, Reply<model::StoredSizes> reply) override;
    /// On every member of the set, but those whose process is gone: they build it when they are
    /// back. Where one does not answer it is kTimeout.
    void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                      Deadline deadline, Reply<OpSeq> reply) override;

    /// Parts, and what recent tries have shown of the peers.
    struct Shared {
        explicit Shared(Dependencies given) : deps(std::move(given)) {}
        const Dependencies deps;
        [[nodiscard]] Gate::Pass enter() const { return deps.open->enter(); }
        Guarded<std::map<PeerId, TimePoint>> suspects;  // asked last until then
        std::atomic<std::uint32_t> redirected_reads{0};        // reads; see pass_on()
        /// Writes that the primary of an epoch refused for its quota: since when, and the last one.
        struct OverQuota {
            Epoch epoch;
            TimePoint since;
            TimePoint last;
        };
        Guarded<OverQuota> over_quota;
    };

  private:
    const std::shared_ptr<Shared> shared_;
};

/// Whether it is of no use to ask `peer`. One that refuses connections may be back.
bool is_unresponsive(const ReplicaRouter::Dependencies& deps, PeerId peer);
/// Whether `peer` is known not to answer.
bool is_unreachable(const ReplicaRouter::Dependencies& deps, PeerId peer);
/// What names the members of the set where all of them are away: no other copy can take over, only
/// the return of one helps. Nothing where one is there.
std::optional<Error> all_unreachable_error(const ReplicaRouter::Dependencies& deps);
/// Of a shard that has lost its last copy (spec cluster.md §5.4).
Error no_active_replica(const ReplicaRouter::Dependencies& deps);

}  // namespace qdrantd::cluster
