// SPDX-License-Identifier: Apache-2.0
// The input is a payload, or a path on the first line followed by a payload.
#include <qdrantd/model/point/payload.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::model {
namespace {

/// Parsing a stored payload must not change it.
void expect_stored_form(const Payload& payload) {
    const auto again = Payload::parse(payload.json());
    QD_HOLDS(again.ok() && *again == payload);
}

void change_at(const JsonPath& path, const Payload& payload) {
    const auto merged = merge_payload_at(payload, path, payload);
    // A merged payload may exceed the depth limit for input.
    if (const auto again = Payload::parse(merged.json()); again.ok()) QD_HOLDS(*again == merged);
    expect_stored_form(remove_from_payload(payload, std::vector{path}));
    for (const auto kind : {PayloadSelector::Kind::kInclude, PayloadSelector::Kind::kExclude}) {
        const auto selected = select_payload(payload.json(), {kind, {path}});
        QD_HOLDS(Payload::parse(selected).ok());
    }
}

}  // namespace

QD_FUZZ_TARGET(payload_fuzz) {
    const auto line = input.find('\n');
    const auto path = JsonPath::parse(input.substr(0, line));
    const bool has_path = line != std::string_view::npos && path.ok();
    const auto payload = Payload::parse(has_path ? input.substr(line + 1) : input);
    if (!payload.ok()) return;
    expect_stored_form(*payload);
    expect_stored_form(merge_payload(*payload, *payload));
    if (has_path) change_at(*path, *payload);
}

}  // namespace qdrantd::model
