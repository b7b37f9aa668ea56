// SPDX-License-Identifier: Apache-2.0
// The precompiled header of the modules that work on points, filters, queries and configuration.
#pragma once

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/config/collection_patch.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/point/payload.hpp>
#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/model/point/vector.hpp>
#include <qdrantd/model/query/expression.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/query/query_tree.hpp>

#include "base.hpp"

namespace qdrantd::precompiled {

inline void use_model_types() {
    use_list<model::PointId>();
    use_list<model::Condition>();
    use_list<model::Record>();
    use_list<model::ScoredPoint>();
    use_list<model::UpdateOperation>();
    use_value<model::CollectionConfig>();
    use_value<model::CountRequest>();
    use_value<model::FieldSchema>();
    use_value<model::Filter>();
    use_value<model::QueryRequest>();
    use_value<model::RetrieveRequest>();
    use_value<model::ScrollPage>();
    use_value<model::ScrollRequest>();
    use_value<model::UpdateResult>();
}

}  // namespace qdrantd::precompiled
