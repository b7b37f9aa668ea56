// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/consensus/meta_store.hpp>

#include <filesystem>

#include <qdrantd/store/file.hpp>

#include "consensus/durable_meta.hpp"

namespace qdrantd::consensus {

Result<std::unique_ptr<store::KvStore>> open_meta_database(const std::string& directory,
                                                      store::SharedResources& shared,
                                                      store::OpenMode mode) {
    return store::open_rocksdb(directory,
                               {{"identity", store::ColumnFamilyKind::kSmall},
                                {"log", store::ColumnFamilyKind::kLog},
                                {"raft", store::ColumnFamilyKind::kSmall},
                                {"tables", store::ColumnFamilyKind::kSmall}},
                               shared, mode);
}

Result<std::unique_ptr<MetaStore>> MetaStore::open(const std::string& directory,
                                                   store::SharedResources& shared, PeerId wanted,
                                                   std::function<void()> before_write) {
    const auto parent = std::filesystem::path(directory).parent_path().string();
    if (!parent.empty()) QD_TRY(store::create_directories_durably(parent));
    const auto opener = [directory, &shared](store::OpenMode mode) {
        return open_meta_database(directory, shared, mode);
    };
    QD_ASSIGN(auto meta, DurableMeta::open(opener, directory + ".mark", wanted));
    meta->set_before_write(std::move(before_write));
    return std::unique_ptr<MetaStore>(std::move(meta));
}

}  // namespace qdrantd::consensus
