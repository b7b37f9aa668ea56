// SPDX-License-Identifier: Apache-2.0
// The checks that the API front ends apply to a decoded configuration: ranges that do not depend on
// a collection, and warnings.
// How to use: check() reports all issues, and the front end combines them into one response.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/config/collection_patch.hpp>

namespace qdrantd::model {

/// Receives the path of a field within the checked value (empty for the value itself) and a
/// description of the issue.
using IssueSink = std::function<void(std::string_view path, std::string_view detail)>;

class JsonValue;
/// Returns a sink that records issues at paths below `value`, which must outlive it.
IssueSink issue_sink(const JsonValue& value);

void check(const CreateCollection& request, const IssueSink& report);
void check(const CollectionPatch& patch, const IssueSink& report);
void check(const NewVector& vector, const IssueSink& report);
void check(const FieldSchema& schema, const IssueSink& report);

/// Returns the full name of a stemmer language, which may be given by its code. Errors: kFormat for
/// an unknown language.
Result<std::string> resolve_stemmer_language(std::string_view language);
/// Languages and stop words are sets, so duplicates are ignored. Errors: kFormat for an unknown
/// language.
Status add_stopword_language(text::Stopwords& words, std::string_view language);
void add_stopword(text::Stopwords& words, std::string_view word);
/// The error for a request to create a payload index without a type.
Error missing_field_type_error();

/// Returns kValidation for a name that no collection can have. The stricter rules for a new
/// collection are in validate.hpp.
Status check_collection_name(std::string_view name);
/// Returns kValidation for a name that is empty or too long. validate_config() checks the rest.
Status check_vector_name_length(std::string_view name);

/// Converts a requested vector size to 32 bits with saturation, so that check() still rejects it.
[[nodiscard]] std::uint32_t vector_size(std::uint64_t given);

/// Returns warnings about settings that have no effect in this combination.
std::vector<std::string> config_warnings(const CollectionConfig& config);

}  // namespace qdrantd::model
