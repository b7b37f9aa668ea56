// SPDX-License-Identifier: Apache-2.0
// Copies points of one shard key to another while both are written to (spec cluster.md §4.5), and
// lets the target take over once it has them all. The source's log says which points were touched;
// of those the state of now is copied, until nothing is left. For the last ones, writes in the
// target's place wait some round trips. A target that was active before keeps its own points: those
// that it lacks are added to it, and nobody waits.
// How to use: on the peer that the transfer comes from, run() on a thread of its own; again after
// an error, with the same object, which knows how far it was. Thread safety: run() by one thread;
// stage() by any. Ownership: borrows Parts. Errors: kCancelled once the transfer is not listed any
// more; others are worth another try. Source: docs/replication.md.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include <qdrantd/cluster/copies/file_copy.hpp>
#include <qdrantd/cluster/copies/points_mover.hpp>
#include <qdrantd/cluster/copies/replica_wire.hpp>
#include <qdrantd/common/guarded.hpp>

namespace qdrantd::cluster {

class PointsCopy : private PointsMover {
  public:
    struct Parts : PointsMover::Parts {
        /// Calls back once the other peers that answer have applied the same.
        std::function<void(const consensus::Published&, Deadline, UniqueFunction<void()>)>
            when_shown;
    };
    /// `shard`: the source.
    PointsCopy(const Parts& parts, const ShardName& shard, const meta::TransferKey& key)
        : PointsMover(parts), parts_(parts), shard_(shard), key_(key) {}

    /// Until the transfer is over.
    Status run();
    /// `done` and `all` count points.
    [[nodiscard]] CopyStage stage() const { return *stage_.read(); }

  private:
    struct Now;
    using Client = std::shared_ptr<collection::ShardClient>;

    [[nodiscard]] Result<Now> look() const;
    Status fill();
    Status copy_all(const Now& now);
    /// Returns how many points were touched.
    Result<std::size_t> follow(const Now& now);
    /// Follows the source up to its current end. Returns how many points were touched.
    Result<std::size_t> catch_up();
    /// Starts over if the source replica has left the in-sync set since the points were read.
    Status check_source(const Now& now);
    Status renew(const Now& now, const std::vector<model::PointId>& ids);
    Status put(const Now& now, std::vector<model::Record> records);
    Status hand_over();
    Status copy_the_rest(std::uint64_t& closed_by);
    Status wait_until_clear(std::uint64_t keys_version, std::uint64_t index, Deadline deadline);
    Status step(meta::ShardStage before, meta::ShardStage stage, std::uint64_t writes_from = 0);

    const Parts parts_;
    const ShardName shard_;
    const meta::TransferKey key_;
    /// The target has every point as of this operation of the source, or of a later one.
    OpSeq covered_;
    bool copied_ = false;                   // the scan is complete; the rest comes from the log
    replication::Incarnation incarnation_;  // of the source replica when the scan began
    MigrationCatchUp catch_up_;
    Guarded<CopyStage> stage_;
};

}  // namespace qdrantd::cluster
