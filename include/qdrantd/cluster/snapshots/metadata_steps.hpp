// SPDX-License-Identifier: Apache-2.0
// Metadata changes for restores of snapshots and backups. Each one blocks until it has committed.
// Errors: those of consensus::MetaLog and of the CollectionService.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/snapshots/collection_archive.hpp>
#include <qdrantd/cluster/transfer/blocking_steps.hpp>
#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::cluster {

Result<bool> propose_and_wait(consensus::MetaLog& log, meta::Change change,
                              Duration timeout = kMetadataChangeTimeout);
/// A read barrier: the local metadata then reflects every change that had committed before.
Status wait_for_current_metadata(consensus::MetaLog& log, Duration timeout,
                                 const CancellationCheck& check_cancelled = {});

/// Creates a collection with the header's configuration and shard keys, but no payload indexes.
Status create_collection_from(CollectionService& collections, const std::string& name,
                              const ArchiveHeader& head);
Status create_payload_indexes_from(CollectionService& collections, const std::string& name,
                                   const ArchiveHeader& head);
/// Returns once the other peers have applied the change, even if it is empty.
Status apply_alias_actions(CollectionService& collections, std::vector<AliasAction> actions);

}  // namespace qdrantd::cluster
