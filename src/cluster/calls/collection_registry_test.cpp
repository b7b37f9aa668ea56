// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/calls/collection_registry.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

TEST(CollectionRegistry, FindsByNameThenByAlias) {
    CollectionRegistry registry;
    EXPECT_EQ(registry.find("c").error().message, "Collection `c` doesn't exist!");
    CollectionRegistry::Table table;
    table.collections.emplace("c", nullptr);
    table.aliases.emplace("a", "c");
    registry.publish(std::move(table));
    EXPECT_TRUE(registry.find("a").ok());
    EXPECT_EQ(registry.resolve("a"), "c");
    EXPECT_EQ(registry.resolve("nobody"), "");
}

}  // namespace
}  // namespace qdrantd::cluster
