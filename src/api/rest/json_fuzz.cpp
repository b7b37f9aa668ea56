// SPDX-License-Identifier: Apache-2.0
#include "api/rest/json/json_diagnostics.hpp"
#include "api/rest/json/json_text.hpp"
#include "api/rest/json/json_value.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::rest {

QD_FUZZ_TARGET(json_fuzz) {
    JsonParser parser;
    ValidationIssues issues;
    std::string body(input);
    const auto root = parser.parse(body, issues);
    std::string written;
    if (!root.ok()) {
        append_json_string(written, root.error().message);
        QD_HOLDS(is_utf8(written));
        return;
    }
    // simdjson and the error locator must agree on what is valid JSON.
    QD_HOLDS(!locate_json_error(body, kMaxJsonDepth));
    root->append_text(written);
    std::string text = written;
    const auto reparsed = parser.parse(text, issues);
    QD_HOLDS(reparsed.ok());
    std::string rewritten;
    if (reparsed.ok()) reparsed->append_text(rewritten);
    QD_HOLDS(rewritten == written);
}

}  // namespace qdrantd::rest
