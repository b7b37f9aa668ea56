// SPDX-License-Identifier: Apache-2.0
// What the steps of resharding do to the record of a collection (spec cluster.md §6).
// Thread safety: pure functions. Errors: those of the specification; the record may then be changed
// in part and must be dropped. Answers: false where another step was faster.
#pragma once

#include "meta/rules/shard_rules.hpp"

namespace qdrantd::meta {

Result<bool> apply(CollectionRecord& record, const StartResharding& change,
                   const RuleContext& context);
Result<bool> apply(CollectionRecord& record, const StepResharding& change,
                   const RuleContext& context);
Result<bool> apply(CollectionRecord& record, const AbortResharding& change,
                   const RuleContext& context);

/// After copies or keys were taken away: gives it up where points that it needs are lost.
void reconcile_resharding(CollectionRecord& record);

}  // namespace qdrantd::meta
