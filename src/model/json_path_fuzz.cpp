// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/json/json_path.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::model {

QD_FUZZ_TARGET(json_path_fuzz) {
    const auto path = JsonPath::parse(input);
    if (!path.ok()) return;
    const auto text = path->to_string();
    const auto again = JsonPath::parse(text);
    QD_HOLDS(again.ok() && *again == *path && again->to_string() == text);
    // A path with [] appended must be valid too, because `nested` is stored in that form.
    const auto elements = path->with_all_elements();
    QD_HOLDS(path->steps().size() == JsonPath::kMaxSteps ||
             JsonPath::parse(elements.to_string()).ok());
    QD_HOLDS(!path->inside(*path));
}

}  // namespace qdrantd::model
