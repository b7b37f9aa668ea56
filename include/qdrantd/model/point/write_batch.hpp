// SPDX-License-Identifier: Apache-2.0
// The part of an update that belongs to one shard. It is immutable and shared: routing, retries and
// the shard's queue pass the same vectors on, and copying a batch copies one pointer.
// Thread safety: all methods.
#pragma once

#include <concepts>
#include <memory>
#include <utility>

#include <qdrantd/model/point/update.hpp>

namespace qdrantd::model {

class WriteBatch {
  public:
    /// Takes an UpdateOperation or one of its alternatives.
    template <typename Operation>
    requires std::constructible_from<UpdateOperation, Operation>
    // NOLINTNEXTLINE(google-explicit-constructor): an operation is a batch.
    WriteBatch(Operation operation)
        : operation_(std::make_shared<const UpdateOperation>(std::move(operation))) {}

    [[nodiscard]] const UpdateOperation& operation() const { return *operation_; }

  private:
    std::shared_ptr<const UpdateOperation> operation_;
};

}  // namespace qdrantd::model
