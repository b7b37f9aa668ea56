// SPDX-License-Identifier: Apache-2.0
// What a read asks of payload fields, whose indexes may matter for its answer. Ownership: borrows
// the filters of the request.
#pragma once

#include <vector>

#include <qdrantd/model/query/query.hpp>

namespace qdrantd::model {

struct ReferencedFields {
    std::vector<const Filter*> filters;
    std::vector<JsonPath> fields;  // that points are ordered, counted or scored by
};

ReferencedFields referenced_fields(const QueryRequest& request);
ReferencedFields referenced_fields(const ScrollRequest& request);
ReferencedFields referenced_fields(const CountRequest& request);
ReferencedFields referenced_fields(const FacetRequest& request);
ReferencedFields referenced_fields(const RetrieveRequest& request);

}  // namespace qdrantd::model
