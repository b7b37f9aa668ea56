// SPDX-License-Identifier: Apache-2.0
// Fuzzes the responses of object stores.
#include "cluster/transfer/s3/s3_responses.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::cluster {

QD_FUZZ_TARGET(s3_fuzz) {
    if (const auto list = parse_s3_list(input, "backups/"); list.ok()) {
        for (const auto& [key, object] : list->objects)
            QD_HOLDS(key.starts_with("backups/"));
    }
    QD_HOLDS(parse_s3_error(input).message.size() <= 300);
}

}  // namespace qdrantd::cluster
