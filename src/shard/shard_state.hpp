// SPDX-License-Identifier: Apache-2.0
// The phase of a shard, its data while it is open, and its current schema. ShardLifecycle changes
// it, and all other components read it.
//
//   kOpening   -> kOpen, kFailed
//   kOpen      -> kFailed, kReplacing
//   kFailed    -> kOpen (reopened), kReplacing (a corrupt replica is repaired)
//   kReplacing -> kFailed (until the new files have been opened)
//   any phase  -> kStopped
//
// Thread safety: all methods are thread-safe.
// Invariants: there is data exactly in phase kOpen. Data that was closed never becomes current
// again, and new data opens only after every user has released the old.
#pragma once

#include <initializer_list>
#include <memory>
#include <mutex>
#include <optional>

#include "shard/shard_data.hpp"
#include "shard/shard_name.hpp"

namespace qdrantd::shard {

class ShardState {
  public:
    enum class Phase : std::uint8_t { kOpening, kOpen, kFailed, kReplacing, kStopped };

    ShardState(ShardName name, ShardSchema schema);

    [[nodiscard]] const ShardName& name() const { return name_; }
    [[nodiscard]] Phase phase() const;
    /// Returns null while the shard is not open.
    [[nodiscard]] std::shared_ptr<ShardData> data() const;
    /// These return failure() while the shard is not open.
    [[nodiscard]] Result<std::shared_ptr<ShardData>> open_data() const;
    [[nodiscard]] Result<std::shared_ptr<segment::Segment>> segment() const;
    /// Returns the reason why the shard is not open, or was not when the caller last saw it.
    [[nodiscard]] Error failure() const;
    /// Returns the store of the data that was closed last. It expires once the files are unused.
    [[nodiscard]] std::weak_ptr<storage::KvStore> closed_store() const;
    /// Is set while the shard serves reads but could not keep an acknowledged write.
    [[nodiscard]] std::optional<Error> write_rejection() const;
    [[nodiscard]] ShardSchema schema() const;
    [[nodiscard]] std::shared_ptr<const model::CollectionParams> params() const;

    /// Enters kOpen.
    void open(const std::shared_ptr<ShardData>& data);
    /// Enters `to` if the phase is one of `from`, and returns the data that this closes, which may
    /// be null. Otherwise returns nullopt. A shard that is closed already keeps its failure().
    std::optional<std::shared_ptr<ShardData>> close(std::initializer_list<Phase> from, Phase to,
                                                    Error reason);
    void set_failure_message(std::string message);
    void set_write_rejection(std::optional<Error> rejection);
    void set_config(const model::CollectionConfig& config);
    void set_fields(const std::map<model::JsonPath, model::FieldSchema>& fields);

  private:
    const ShardName name_;
    mutable std::mutex mutex_;
    Phase phase_ = Phase::kOpening;
    std::shared_ptr<ShardData> data_;
    std::weak_ptr<storage::KvStore> closed_store_;
    Error failure_;
    std::optional<Error> write_rejection_;
    ShardSchema schema_;
    std::shared_ptr<const model::CollectionParams> params_;  // those of `schema_`
};

/// What the writer and the background components need from the shard that they work for.
class ShardHost {
  public:
    virtual ~ShardHost() = default;
    [[nodiscard]] virtual const ShardState& state() const = 0;
    /// Closes the data, which can no longer be trusted. The shard reopens if the error is
    /// transient.
    virtual void fail(const Error& error) = 0;
    /// Reports corrupt content that does not keep the shard from running.
    virtual void report_corruption(const Error& reason) = 0;
    /// Reports that the writer has applied and published a batch.
    virtual void on_applied() = 0;
    /// Runs a task on the writer's strand between two batches, or destroys it if it cannot.
    virtual void run_between_batches(Task task) = 0;

    [[nodiscard]] std::shared_ptr<ShardData> data() const { return state().data(); }
    [[nodiscard]] const ShardName& name() const { return state().name(); }
};

}  // namespace qdrantd::shard
