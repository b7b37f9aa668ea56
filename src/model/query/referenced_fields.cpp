// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/query/referenced_fields.hpp>

namespace qdrantd::model {

namespace {

void add(const std::optional<Filter>& filter, ReferencedFields& asked) {
    if (filter && !filter->empty()) asked.filters.push_back(&*filter);
}

}  // namespace

ReferencedFields referenced_fields(const QueryRequest& request) {
    ReferencedFields asked;
    add(request.filter, asked);
    add(request.params.idf_corpus, asked);
    if (const auto* order = std::get_if<OrderBy>(&request.ranking)) {
        asked.fields.push_back(order->key);
    } else if (std::holds_alternative<TextScore>(request.ranking)) {
        // One that does not read is refused later.
        if (auto field = JsonPath::parse(request.using_vector); field.ok())
            asked.fields.push_back(std::move(*field));
    }
    return asked;
}

ReferencedFields referenced_fields(const ScrollRequest& request) {
    ReferencedFields asked;
    add(request.filter, asked);
    if (request.order_by) asked.fields.push_back(request.order_by->key);
    return asked;
}

ReferencedFields referenced_fields(const CountRequest& request) {
    ReferencedFields asked;
    add(request.filter, asked);
    return asked;
}

ReferencedFields referenced_fields(const FacetRequest& request) {
    ReferencedFields asked;
    add(request.filter, asked);
    asked.fields.push_back(request.key);
    return asked;
}

ReferencedFields referenced_fields(const RetrieveRequest& /*request*/) { return {}; }

}  // namespace qdrantd::model
