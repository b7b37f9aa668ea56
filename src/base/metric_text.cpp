// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/metric_text.hpp>

namespace qdrantd {

void append_labels(std::string& out, MetricLabels labels) {
    char separator = '{';
    for (const auto& [name, value] : labels) {
        if (value.empty()) continue;
        out.push_back(separator);
        separator = ',';
        out += name;
        out += "=\"";
        for (const char character : value) {
            if (character == '\n') {
                out += "\\n";
                continue;
            }
            if (character == '\\' || character == '"') out.push_back('\\');
            out.push_back(character);
        }
        out.push_back('"');
    }
    if (separator == ',') out.push_back('}');
}

void MetricText::begin_family() {
    if (begun_) return;
    begun_ = true;
    fmt::format_to(std::back_inserter(text_), "# HELP {0} {1}\n# TYPE {0} {2}\n", name_, help_,
                   type_);
}

}  // namespace qdrantd
