// SPDX-License-Identifier: Apache-2.0
// The read barrier for a request that computes a metadata change from this peer's state.
// Thread safety: any thread. The reply is called once, on any thread, and must not block.
// Errors: those of MetaLog::barrier(), except that a timeout is reported like that of a proposal,
// because clients expect Qdrant's error for a change that finds no quorum.
#pragma once

#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::consensus {

/// Replies once `log.published()` contains every change that was acknowledged before this call.
void barrier_before_change(MetaLog& log, Deadline deadline, Reply<void> reply);

}  // namespace qdrantd::consensus
