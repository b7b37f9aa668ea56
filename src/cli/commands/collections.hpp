// SPDX-License-Identifier: Apache-2.0
// `qdrantd collections` lists, shows, creates and deletes collections.
#pragma once

#include <cstdint>
#include <string>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct CreateOptions {
    std::string name;
    std::uint64_t size = 0;  // the dimensions of the unnamed vector
    std::string distance = "Cosine";
    std::uint64_t shards = 0, replicas = 0;  // 0: the server's default
    std::string config;  // the request body as JSON, or a file; overrides the other fields
};
struct DeleteOptions {
    std::string name;
    bool yes = false;
};

Result<int> list_collections(const Context& context);
Result<int> show_collection(const Context& context, const std::string& name);
Result<int> create_collection(const Context& context, const CreateOptions& options);
Result<int> delete_collection(const Context& context, const DeleteOptions& options);

/// Asks the user to confirm `action` by typing `name`. Without a terminal, `--yes` is required.
Status confirm(const std::string& action, const std::string& name, bool yes);

}  // namespace qdrantd::cli
