// SPDX-License-Identifier: Apache-2.0
// Whole requests for collections, and what is told of them (spec data.md §2). Thread safety: free
// functions. Errors: those of config_codec.hpp, and all values out of range in one.
#pragma once

#include <vector>

#include <qdrantd/cluster/services/collection_service.hpp>

#include "qdrant/collections.pb.h"

namespace qdrantd::grpc_api {

Result<model::CreateCollection> decode_create_collection(const qdrant::CreateCollection& request);
Result<model::CollectionPatch> decode_collection_patch(const qdrant::UpdateCollection& request);
Result<std::vector<cluster::AliasAction>> decode_alias_actions(
    const qdrant::ChangeAliases& request);

Status encode(const cluster::CollectionInfo& info, qdrant::CollectionInfo& out);

}  // namespace qdrantd::rpc
