// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/filter/indexed_fields.hpp>

namespace qdrantd::model {

std::shared_ptr<const IndexedFields> indexed_fields_of(
    const std::map<JsonPath, FieldSchema>& schema) {
    auto fields = std::make_shared<IndexedFields>();
    for (const auto& [path, index] : schema) {
        IndexedField field;
        field.uuids = index.type == FieldType::kUuid;
        field.nested = index.nested;
        if (index.type == FieldType::kText) {
            auto analyzer = text::Analyzer::make(index.text.analyzer());
            if (!analyzer.ok()) continue;
            field.analyzer = std::make_shared<const text::Analyzer>(std::move(*analyzer));
            field.phrases = index.text.phrase_matching.value_or(false);
        }
        if (field.analyzer || field.uuids || field.nested) fields->emplace(path, std::move(field));
    }
    return fields->empty() ? nullptr : std::move(fields);
}

}  // namespace qdrantd::model
