// SPDX-License-Identifier: Apache-2.0
// `qdrantd collections`: list, show, create, delete. Thread safety: free functions.
#pragma once

#include <cstdint>
#include <string>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct CreateOptions {
    std::string name;
    std::uint64_t size = 0;  // of the vector without a name
    std::string distance = "Cosine";
    std::uint64_t shards = 0, replicas = 0;  // 0: the server's default
    std::string config;  // JSON of the request, or a file of it; wins over the others
};
struct DeleteOptions {
    std::string name;
    bool yes = false;
};

Result<int> list_collections(const Context& context);
Result<int> show_collection(const Context& context, const std::string& name);
Result<int> create_collection(const Context& context, const CreateOptions& options);
Result<int> delete_collection(const Context& context, const DeleteOptions& options);

/// Asks on the terminal to type `name`. Without a terminal `--yes` is needed.
Status confirm(const std::string& what, const std::string& name, bool yes);

}  // namespace qdrantd::cli
