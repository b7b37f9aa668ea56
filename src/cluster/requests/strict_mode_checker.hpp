// SPDX-License-Identifier: Apache-2.0
// Checks one request against the strict mode of a collection, using the limits, configuration and
// indexes as of the request's arrival. Costs one shared lock while strict mode is disabled.
// Thread safety: one thread.
// Ownership: borrows the collection.
// Errors: kBadRequest, with the texts of model/strict_mode.hpp.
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

    template <typename Request>
    [[nodiscard]] Status check(const Request& request,
                               std::optional<std::uint64_t> timeout_sec) const {
        if (!limits_) return {};
        QD_TRY(check_request(request));
        return check_timeout(timeout_sec);
    }
    [[nodiscard]] Status check_timeout(std::optional<std::uint64_t> timeout_sec) const;
    /// Returns the limits if any of the operations is subject to a size limit, and null otherwise.
    [[nodiscard]] std::shared_ptr<const model::StrictMode> growth_limits(
        const std::vector<model::UpdateOperation>& operations) const;

  private:
    Status check_request(const std::vector<model::Query>& queries) const;
    Status check_request(const model::GroupsQuery& query) const;
    Status check_request(const model::MatrixRequest& request) const;
    Status check_request(const model::FacetRequest& request) const;
    Status check_request(const model::ScrollRequest& request) const;
    Status check_request(const model::CountRequest& request) const;
    Status check_request(const std::vector<model::UpdateOperation>& operations) const;
    /// The request fetches `multiplier` times the limit of `root`.
    Status check_stages(const model::QueryStage& root, std::uint64_t multiplier) const;
    [[nodiscard]] model::StrictModeContext context() const { return {*limits_, *config_, schema_}; }

    const std::shared_ptr<const model::StrictMode> limits_;  // null if disabled
    std::shared_ptr<const model::CollectionConfig> config_;
    collection::FieldSchemas schema_;
};

}  // namespace qdrantd::cluster
