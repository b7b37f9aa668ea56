// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/calls/collection_registry.hpp>

#include <fmt/core.h>

namespace qdrantd::cluster {

Result<CollectionRegistry::CollectionPtr> CollectionRegistry::find(std::string_view name) const {
    const auto current = table();
    auto found = current->collections.find(name);
    if (found == current->collections.end()) {
        if (const auto alias = current->aliases.find(name); alias != current->aliases.end()) {
            found = current->collections.find(alias->second);
        }
    }
    if (found == current->collections.end()) {
        if (const auto staged = current->staged.find(name); staged != current->staged.end())
            return staged->second;
        return Error{ErrorCode::kNotFound, fmt::format("Collection `{}` doesn't exist!", name)};
    }
    return found->second;
}

CollectionRegistry::CollectionPtr CollectionRegistry::find(std::uint64_t uid,
                                                           std::uint64_t incarnation) const {
    const auto current = table();
    const auto found = current->by_incarnation.find({uid, incarnation});
    return found == current->by_incarnation.end() ? nullptr : found->second;
}

std::string CollectionRegistry::resolve(std::string_view name) const {
    const auto current = table();
    if (current->collections.contains(name) || current->staged.contains(name))
        return std::string(name);
    const auto alias = current->aliases.find(name);
    return alias == current->aliases.end() ? std::string() : alias->second;
}

}  // namespace qdrantd::cluster
