// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/query/formula_variable.hpp>

#include <fmt/core.h>

namespace qdrantd::model {

namespace {

std::string canonical_text(const FormulaVariable& variable) {
    if (const auto* path = std::get_if<PayloadVariable>(&variable)) return path->key.to_string();
    const auto prefetch = std::get<ScoreVariable>(variable).prefetch;
    return prefetch == 0 ? "$score" : fmt::format("$score[{}]", prefetch);
}

/// REQUIRES: `json` is valid.
bool is_json_number(std::string_view json) {
    return json.front() == '-' || (json.front() >= '0' && json.front() <= '9');
}

}  // namespace

Result<FormulaVariable> parse_formula_variable(std::string_view text) {
    const auto invalid = [&](std::string_view reason) {
        return Error{
            ErrorCode::kBadInput,
            fmt::format("Validation failed: failed to parse variable ID {}: {}", text, reason)};
    };
    const bool reserved = text.starts_with('$');
    auto path = JsonPath::parse(reserved ? text.substr(1) : text);
    if (!reserved) {
        if (!path.ok()) return invalid(path.error().message);
        return FormulaVariable(PayloadVariable{*std::move(path)});
    }
    const auto* word = path.ok() ? std::get_if<JsonPath::Key>(&path->steps().front()) : nullptr;
    if (word == nullptr || word->name != "score") {
        return invalid(fmt::format("Invalid reserved word: {}", text));
    }
    const auto& steps = path->steps();
    if (steps.size() == 1) return FormulaVariable(ScoreVariable{});
    const auto* index = std::get_if<JsonPath::Index>(&steps[1]);
    if (index == nullptr || steps.size() > 2) {
        return invalid("a score takes at most one index, as in `$score[1]`");
    }
    return FormulaVariable(ScoreVariable{index->at});
}

Status add_default(Formula& formula, const FormulaVariable& variable, std::string json) {
    const bool fits = std::holds_alternative<PayloadVariable>(variable) || is_json_number(json);
    formula.defaults[canonical_text(variable)] = std::move(json);
    if (fits) return {};
    return Error{ErrorCode::kBadInput, "the default of a score must be a number"};
}

Status check_expression_depth(int depth) {
    constexpr int kDepthMax = 64;
    if (depth <= kDepthMax) return {};
    return Error{ErrorCode::kFormat,
                 fmt::format("expressions must not be nested deeper than {} levels", kDepthMax)};
}

}  // namespace qdrantd::model
