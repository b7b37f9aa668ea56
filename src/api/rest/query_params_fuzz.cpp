// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/json/utf8.hpp>

#include "api/rest/http/query_params.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::rest {

QD_FUZZ_TARGET(query_params_fuzz) {
    if (const auto text = percent_decode(input)) QD_HOLDS(model::is_utf8(*text));
    static_cast<void>(parse_shard_id(std::string(input)));
    const auto params = QueryParams::parse(input);
    if (!params.ok()) return;
    const auto read = params->read_context(std::chrono::seconds(60));
    QD_HOLDS(!read.ok() || !read->deadline.is_never());
    const auto write = params->write_context();
    QD_HOLDS(!write.ok() || !write->deadline.is_never());
    static_cast<void>(params->admin_deadline());
    const auto level = params->details_level();
    QD_HOLDS(!level.ok() || *level <= 4);
}

}  // namespace qdrantd::rest
