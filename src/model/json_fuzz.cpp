// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/json/json_diagnostics.hpp>
#include <qdrantd/model/json/json_value.hpp>
#include <qdrantd/model/json/json_writer.hpp>
#include <qdrantd/model/json/utf8.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::model {

QD_FUZZ_TARGET(json_fuzz) {
    JsonParser parser;
    ValidationIssues issues;
    std::string body(input);
    const auto root = parser.parse(body, issues);
    if (!root.ok()) {
        QD_HOLDS(is_utf8(json_text(root.error().message)));
        return;
    }
    // simdjson and the error locator must agree on what is valid JSON.
    QD_HOLDS(!locate_json_error(body, kMaxJsonDepth));
    const auto written = root->text();
    std::string text = written;
    const auto reparsed = parser.parse(text, issues);
    QD_HOLDS(reparsed.ok() && reparsed->text() == written);
}

}  // namespace qdrantd::model
