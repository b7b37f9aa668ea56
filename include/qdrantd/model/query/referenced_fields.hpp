// SPDX-License-Identifier: Apache-2.0
// Lists the payload fields that a read refers to, whose indexes may affect its result.
// Ownership: borrows the filters of the request.
#pragma once

#include <vector>

#include <qdrantd/model/query/query.hpp>

namespace qdrantd::model {

struct ReferencedFields {
    std::vector<const Filter*> filters;
    std::vector<JsonPath> fields;  // Used for ordering, facets or scoring.
};

ReferencedFields referenced_fields(const QueryRequest& request);
ReferencedFields referenced_fields(const ScrollRequest& request);
ReferencedFields referenced_fields(const CountRequest& request);
ReferencedFields referenced_fields(const FacetRequest& request);
ReferencedFields referenced_fields(const RetrieveRequest& request);

}  // namespace qdrantd::model
