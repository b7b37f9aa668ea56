// SPDX-License-Identifier: Apache-2.0
// What the doors check of a request's configuration once they decoded it: ranges that need no
// collection (spec data.md §2.2-2.4, §4.2-4.3), and what they warn of. How to use: check() tells
// everything that is wrong at once; the door makes one answer of it. Thread safety: free functions.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/config/collection_patch.hpp>

namespace qdrantd::model {

/// Takes the path of a field below the checked value, empty for the value itself, and what is wrong
/// with it.
using IssueSink = std::function<void(std::string_view path, std::string_view detail)>;

void check(const CreateCollection& request, const IssueSink& note);
void check(const CollectionPatch& patch, const IssueSink& note);
void check(const NewVector& vector, const IssueSink& note);
void check(const FieldSchema& schema, const IssueSink& note);

/// The full name of a stemmer's language, which may be given by its code. kFormat: it is not known.
Result<std::string> resolve_stemmer_language(std::string_view language);
/// Stop words are sets: what is there is not added again. kFormat: the language is not known.
Status add_stopword_language(text::Stopwords& words, std::string_view language);
void add_stopword(text::Stopwords& words, std::string_view word);
/// Told where a payload index is asked for without a type.
Error missing_field_type_error();

/// kValidation for a name that no collection can have; for a new one see validate.hpp.
Status check_collection_name(std::string_view name);
/// kValidation for a name that no vector can have; the rest is said by the collection.
Status check_vector_name_length(std::string_view name);

/// The size of a vector as its parameters hold it; check() refuses all that do not fit.
[[nodiscard]] std::uint32_t vector_size(std::uint64_t given);

/// What is configured and has no effect.
std::vector<std::string> config_warnings(const CollectionConfig& config);

}  // namespace qdrantd::model
