// SPDX-License-Identifier: Apache-2.0
// Decodes collection requests and encodes collection info.
// Errors: those of config_codec.hpp. All out-of-range values are reported in one error.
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

}  // namespace qdrantd::grpc_api
