// SPDX-License-Identifier: Apache-2.0
// The only source that includes yaml-cpp.
#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include "server/config/config_tree.hpp"

namespace qdrantd {

namespace {

constexpr int kMaxDepth = 32;

std::string origin_of(const std::string& label, const YAML::Mark& mark) {
    return mark.is_null() ? label : fmt::format("{} line {}", label, mark.line + 1);
}

/// Throws YAML::Exception if a key is not a scalar.
void flatten(const YAML::Node& node, const std::string& key, const std::string& label, int depth,
             ConfigTree& tree) {
    if (depth > kMaxDepth) throw YAML::RepresentationException(node.Mark(), "nested too deeply");
    switch (node.Type()) {
        case YAML::NodeType::Map:
            for (const auto& entry : node) {
                const auto name = entry.first.as<std::string>();
                flatten(entry.second, key.empty() ? name : fmt::format("{}.{}", key, name), label,
                        depth + 1, tree);
            }
            return;
        case YAML::NodeType::Sequence:
            tree.set(key, {ConfigValue::Kind::kList, "", origin_of(label, node.Mark())});
            return;
        case YAML::NodeType::Scalar:
            tree.set(key,
                     {ConfigValue::Kind::kScalar, node.Scalar(), origin_of(label, node.Mark())});
            return;
        case YAML::NodeType::Null:
        case YAML::NodeType::Undefined:
            tree.set(key, {ConfigValue::Kind::kNull, "", origin_of(label, node.Mark())});
            return;
    }
}

}  // namespace

Result<ConfigTree> read_yaml_file(const std::string& path, const std::string& label) {
    try {
        const auto root = YAML::LoadFile(path);
        ConfigTree tree;
        if (root.IsNull()) return tree;  // the file is empty or has only comments
        if (!root.IsMap()) {
            return Error{ErrorCode::kFormat, label + ": expected keys and values at the top level"};
        }
        flatten(root, "", label, 0, tree);
        return tree;
    } catch (const YAML::Exception& e) {
        return Error{ErrorCode::kFormat, fmt::format("{}: {}", origin_of(label, e.mark), e.msg)};
    }
}

}  // namespace qdrantd
