// SPDX-License-Identifier: Apache-2.0
// Adds and removes the payload indexes and the named vectors of collections.
// Thread safety: all methods.
// Ownership: borrows the dependencies until the sequencer's strand has stopped.
// Errors: those of CollectionService.
#pragma once

#include <qdrantd/base/memory/memory_budget.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/shard/resource_quota.hpp>

#include "cluster/catalog/change_sequencer.hpp"

namespace qdrantd::cluster {

class SchemaChanges {
  public:
    struct Dependencies {
        ClusterContext cluster;
        const CollectionRegistry* registry = nullptr;
        ChangeSequencer* changes = nullptr;
        shard::ResourceQuota* quota = nullptr;  // checked before an addition; null: no limit
    };
    explicit SchemaChanges(const Dependencies& deps) : deps_(deps) {}

    struct IndexChange {
        std::string collection;
        model::JsonPath path;
        std::optional<model::FieldSchema> schema;  // nullopt removes the index
        bool wait = false;
        Deadline deadline;
    };
    void change_index(IndexChange change, Reply<model::UpdateResult> reply);

    struct VectorChange {
        std::string collection, name;
        std::optional<model::NewVector> vector;  // nullopt removes the vector
        bool wait = false;
        Deadline deadline;
    };
    void change_vector(VectorChange change, Reply<model::UpdateResult> reply);

  private:
    [[nodiscard]] Status check_quota() const {
        QD_TRY(memory_budget().admit_write());
        return deps_.quota != nullptr ? deps_.quota->admit() : Status();
    }
    [[nodiscard]] Result<ResolvedCollection> check_index(const IndexChange& change) const;
    void propose_index(const IndexChange& change, Reply<model::UpdateResult> reply);
    void propose_vector(const VectorChange& change, Reply<model::UpdateResult> reply);
    /// Replies once the shards on all reachable peers reflect the current metadata.
    void when_reconciled_everywhere(std::uint64_t uid, const VectorChange& change,
                                    Reply<model::UpdateResult> reply) const;

    const Dependencies deps_;
};

}  // namespace qdrantd::cluster
