// SPDX-License-Identifier: Apache-2.0
#include "cluster/foreign_data.hpp"

#include <filesystem>
#include <fstream>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

TEST(ForeignData, IdentifiesCollectionsOfOtherPrograms) {
    const TestDirectory directory;
    const auto storage = directory.sub("storage");
    EXPECT_TRUE(find_foreign_data(storage).empty());
    for (const std::string path :
         {"collections/books/version.info", "collections/1-77/0/CURRENT",
          "collections/authors/version.info", "collection/notes/storage.sqlite"}) {
        const auto file = std::filesystem::path(storage) / path;
        std::filesystem::create_directories(file.parent_path());
        std::ofstream(file) << "{}";
    }
    EXPECT_EQ(find_foreign_data(storage),
              (std::vector<ForeignData>{{"a Qdrant server", {"authors", "books"}},
                                        {"a client's local mode", {"notes"}}}));
}

}  // namespace
}  // namespace qdrantd::cluster
