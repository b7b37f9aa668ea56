// SPDX-License-Identifier: Apache-2.0
// Applies resharding commands to a collection record. The result is false if another step came
// first.
// Errors: the same as Qdrant's. After an error, the record may be partly modified and must be
// discarded.
#pragma once

#include "meta/rules/shard_rules.hpp"

namespace qdrantd::meta {

Result<bool> apply(CollectionRecord& record, const StartResharding& change,
                   const RuleContext& context);
Result<bool> apply(CollectionRecord& record, const StepResharding& change,
                   const RuleContext& context);
Result<bool> apply(CollectionRecord& record, const AbortResharding& change,
                   const RuleContext& context);

/// Call this after dropping replicas or keys. Aborts the resharding if points that it needs are
/// lost.
void reconcile_resharding(CollectionRecord& record);

}  // namespace qdrantd::meta
