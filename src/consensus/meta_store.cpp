// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/consensus/meta_store.hpp>

#include <filesystem>

#include <qdrantd/storage/file.hpp>

#include "consensus/durable_meta.hpp"

namespace qdrantd::consensus {

Result<std::unique_ptr<storage::KvStore>> open_meta_database(const std::string& directory,
                                                             storage::SharedResources& shared,
                                                             storage::OpenMode mode) {
    return storage::open_rocksdb(directory,
                                 {{"identity", storage::ColumnFamilyKind::kSmall},
                                  {"log", storage::ColumnFamilyKind::kLog},
                                  {"raft", storage::ColumnFamilyKind::kSmall},
                                  {"tables", storage::ColumnFamilyKind::kSmall}},
                                 shared, mode);
}

Result<std::unique_ptr<MetaStore>> MetaStore::open(const std::string& directory,
                                                   storage::SharedResources& shared,
                                                   PeerId requested_id,
                                                   std::function<void()> before_write) {
    const auto parent = std::filesystem::path(directory).parent_path().string();
    if (!parent.empty()) QD_TRY(storage::create_directories_durably(parent));
    const auto opener = [directory, &shared](storage::OpenMode mode) {
        return open_meta_database(directory, shared, mode);
    };
    QD_ASSIGN(auto meta, DurableMeta::open(opener, directory + ".mark", requested_id));
    meta->set_before_write(std::move(before_write));
    return std::unique_ptr<MetaStore>(std::move(meta));
}

}  // namespace qdrantd::consensus
