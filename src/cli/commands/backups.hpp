// SPDX-License-Identifier: Apache-2.0
// `qdrantd backup` and `qdrantd restore` (docs/operations/backups.md). The commands wait for
// long-running jobs and show their progress.
#pragma once

#include <string>
#include <vector>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct RestoreOptions {
    std::string name = "latest";
    std::vector<std::string> collections;  // empty: all
    std::vector<std::string> rename;       // `old=new`
    bool overwrite = false;
};

/// An empty `collections` selects all collections.
Result<int> create_backup(const Context& context, const std::vector<std::string>& collections);
Result<int> list_backups(const Context& context);
Result<int> verify_backup(const Context& context, const std::string& name);
Result<int> delete_backup(const Context& context, const std::string& name, bool yes);
Result<int> restore_backup(const Context& context, const RestoreOptions& options);

}  // namespace qdrantd::cli
