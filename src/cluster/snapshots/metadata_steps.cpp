// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/snapshots/metadata_steps.hpp>

#include <qdrantd/base/concurrency/sync_wait.hpp>

namespace qdrantd::cluster {

Result<bool> propose_and_wait(consensus::MetaLog& log, meta::Change change, Duration timeout) {
    return sync_wait<bool>([&](Reply<bool> reply) {
        log.propose(std::move(change), Deadline::after(timeout), std::move(reply));
    });
}

Status wait_for_current_metadata(consensus::MetaLog& log, Duration timeout,
                                 const CancellationCheck& check_cancelled) {
    QD_TRY(sync_wait<std::uint64_t>(
        [&](Reply<std::uint64_t> reply) {
            log.barrier(Deadline::after(timeout), std::move(reply));
        },
        check_cancelled));
    return {};
}

Status create_collection_from(CollectionService& collections, const std::string& name,
                              const ArchiveHeader& head) {
    QD_TRY(sync_wait<bool>([&](Reply<bool> reply) {
        collections.create(name, create_request_of(head), Deadline::after(kMetadataChangeTimeout),
                           std::move(reply));
    }));
    return {};
}

Status create_payload_indexes_from(CollectionService& collections, const std::string& name,
                                   const ArchiveHeader& head) {
    for (const auto& index : head.schema) {
        QD_TRY(sync_wait<model::UpdateResult>([&](Reply<model::UpdateResult> reply) {
            collections.create_field_index(name, index.first, index.second, false,
                                           Deadline::after(kMetadataChangeTimeout),
                                           std::move(reply));
        }));
    }
    return {};
}

Status apply_alias_actions(CollectionService& collections, std::vector<AliasAction> actions) {
    QD_TRY(sync_wait<bool>([&](Reply<bool> reply) {
        collections.update_aliases(std::move(actions), Deadline::after(kMetadataChangeTimeout),
                                   std::move(reply));
    }));
    return {};
}

}  // namespace qdrantd::cluster
