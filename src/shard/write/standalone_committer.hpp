// SPDX-License-Identifier: Apache-2.0
// Commits the updates of a standalone shard. A group of updates is logged and applied in one atomic
// batch, in which each update sees the staged changes of those before it.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/base/random.hpp>

#include "shard/write/committer.hpp"

namespace qdrantd::shard {

class StandaloneCommitter final : public Committer {
  public:
    /// An operation whose log records and rows fit into `atomic_bytes` is atomic. A larger one is
    /// split between points into batches of that size.
    StandaloneCommitter(WriterContext writer, std::size_t atomic_bytes)
        : writer_(writer), atomic_bytes_(atomic_bytes) {}

    void close(const Error& reason) override;
    void begin_step(bool /*has_updates*/) override { writer_.space.poll(); }
    Status commit(PendingUpdate update) override;
    Status flush() override;
    /// No step may follow for a long time, and a failed shard must be able to close its data.
    void end_step() override { writer_.batch.reset(nullptr); }

  private:
    struct StagedUpdate {
        PendingUpdate update;
        OpSeq seq;
    };

    Status stage_update(PendingUpdate& update);
    Status stage(const std::string& mutation);
    /// Writes the batch and acknowledges its updates. Sets `failure_` unless the error is a full
    /// disk.
    Status write();
    void reject_staged(const Error& error);

    const WriterContext writer_;
    const std::size_t atomic_bytes_;
    OperationId last_id_{Random::entropy() | 1, 0};
    std::vector<StagedUpdate> staged_;
    Status failure_;  // an error after which the shard must be reopened
};

}  // namespace qdrantd::shard
