// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/filter_merge.hpp>

namespace qdrantd::query {

std::optional<model::Filter> merge_filters(const OuterFilters& outer,
                                           std::optional<model::Filter> own) {
    if (!own && !outer.empty()) own.emplace();
    for (const auto& filter : outer)
        own->must.emplace_back(model::SubFilter{filter});
    return own;
}

}  // namespace qdrantd::query
