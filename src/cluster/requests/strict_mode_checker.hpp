// SPDX-License-Identifier: Apache-2.0
// The strict mode of one collection as it stands when a request comes (spec operations.md §5.1):
// fixes limits, configuration and indexes for the checks of that request. Costs one shared lock
// while strict mode is off. Thread safety: one thread. Ownership: borrows the collection.
// Errors: kBadRequest with the texts of model/strict_mode.hpp.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/collection/collection.hpp>
#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::cluster {

class StrictModeChecker {
  public:
    explicit StrictModeChecker(const collection::Collection& collection);

    /// Every stage of them.
    [[nodiscard]] Status check(const std::vector<model::Query>& queries,
                               std::optional<std::uint64_t> timeout_sec) const;
    [[nodiscard]] Status check(const model::GroupsQuery& query,
                               std::optional<std::uint64_t> timeout_sec) const;
    [[nodiscard]] Status check(const model::MatrixRequest& request,
                               std::optional<std::uint64_t> timeout_sec) const;
    [[nodiscard]] Status check(const model::FacetRequest& request,
                               std::optional<std::uint64_t> timeout_sec) const;
    [[nodiscard]] Status check(const model::ScrollRequest& request,
                               std::optional<std::uint64_t> timeout_sec) const;
    [[nodiscard]] Status check(const model::CountRequest& request,
                               std::optional<std::uint64_t> timeout_sec) const;
    [[nodiscard]] Status check(const model::UpdateOperation& operation) const;
    [[nodiscard]] Status check_timeout(std::optional<std::uint64_t> timeout_sec) const;
    /// The limits where one of the operations grows what they bound, else null.
    [[nodiscard]] std::shared_ptr<const model::StrictMode> growth_limits(
        const std::vector<model::UpdateOperation>& operations) const;

  private:
    /// `times`: as many points are asked for as the root's limit says.
    [[nodiscard]] Status check(const model::QueryStage& root, std::uint64_t times) const;
    [[nodiscard]] model::StrictModeContext context() const { return {*limits_, *config_, schema_}; }

    const std::shared_ptr<const model::StrictMode> limits_;  // null while off
    std::shared_ptr<const model::CollectionConfig> config_;
    collection::FieldSchemas schema_;
};

}  // namespace qdrantd::cluster
