// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/query/referenced_fields.hpp>

namespace qdrantd::model {

namespace {

void add(const std::optional<Filter>& filter, ReferencedFields& referenced) {
    if (filter && !filter->empty()) referenced.filters.push_back(&*filter);
}

}  // namespace

ReferencedFields referenced_fields(const QueryRequest& request) {
    ReferencedFields referenced;
    add(request.filter, referenced);
    add(request.params.idf_corpus, referenced);
    if (const auto* order = std::get_if<OrderBy>(&request.ranking)) {
        referenced.fields.push_back(order->key);
    } else if (std::holds_alternative<TextScore>(request.ranking)) {
        // An invalid path is rejected later.
        if (auto field = JsonPath::parse(request.using_vector); field.ok())
            referenced.fields.push_back(std::move(*field));
    }
    return referenced;
}

ReferencedFields referenced_fields(const ScrollRequest& request) {
    ReferencedFields referenced;
    add(request.filter, referenced);
    if (request.order_by) referenced.fields.push_back(request.order_by->key);
    return referenced;
}

ReferencedFields referenced_fields(const CountRequest& request) {
    ReferencedFields referenced;
    add(request.filter, referenced);
    return referenced;
}

ReferencedFields referenced_fields(const FacetRequest& request) {
    ReferencedFields referenced;
    add(request.filter, referenced);
    referenced.fields.push_back(request.key);
    return referenced;
}

ReferencedFields referenced_fields(const RetrieveRequest& /*request*/) { return {}; }

}  // namespace qdrantd::model
