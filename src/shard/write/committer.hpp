// SPDX-License-Identifier: Apache-2.0
// Decides when the updates of a ShardWriter are committed. StandaloneCommitter logs and applies
// them in the same batch, and ReplicatedCommitter passes them through the replication protocol.
// Both stage their changes in the writer's BatchWriter, and respond to every update that they take.
// Thread safety: only the writer's strand calls these methods.
// Errors: those of one update go to its waiter. An error that a method returns, or a
// std::bad_alloc, makes the writer fail the shard and call close().
#pragma once

#include "shard/shard_state.hpp"
#include "shard/write/batch_writer.hpp"
#include "shard/write/space_guard.hpp"
#include "shard/write/update_queue.hpp"

namespace qdrantd::shard {

/// The parts of the writer that a committer works with.
struct WriterContext {
    ShardHost& shard;
    BatchWriter& batch;
    SpaceGuard& space;
};

class Committer {
  public:
    virtual ~Committer() = default;
    /// Starts to work on the data that the BatchWriter has just received.
    virtual Status open() { return {}; }
    /// Fails the updates in progress, and releases the data. It may be called when closed.
    virtual void close(const Error& reason) = 0;

    // Every step calls the following methods in this order, even while the shard is closed.
    virtual void begin_step(bool has_updates) = 0;
    /// Has the last word on the admission of each update. `admitted` is the writer's verdict.
    virtual Status screen(const PendingUpdate& /*update*/, Status admitted) { return admitted; }
    /// Takes an admitted update. REQUIRES: the committer is open.
    virtual Status commit(PendingUpdate update) = 0;
    /// Writes, applies and acknowledges as much as it can.
    virtual Status flush() = 0;
    virtual void end_step() = 0;
};

}  // namespace qdrantd::shard
