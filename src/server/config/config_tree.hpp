// SPDX-License-Identifier: Apache-2.0
// The untyped configuration: dotted keys with text values and the origin of each value.
// Sources are merged in order of precedence. Maps merge key by key, whereas a scalar, a list or
// null replaces the previous value.
// Thread safety: value types.
// Errors: an error of read_yaml_file() names the file and the line.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <qdrantd/base/result.hpp>

namespace qdrantd {

struct ConfigValue {
    enum class Kind : std::uint8_t { kScalar, kList, kNull };
    Kind kind = Kind::kScalar;
    std::string text;    // set for scalars only
    std::string origin;  // for messages: "config/local.yaml line 3", "variable QDRANT__LOG_LEVEL"
};

class ConfigTree {
  public:
    /// Sets one value, replacing a value or a whole map at `key` and any scalar above it.
    void set(std::string key, ConfigValue value);
    /// Merges `overrides` into this tree, replacing conflicting values.
    void merge(const ConfigTree& overrides);
    /// Returns null if the key has no value.
    [[nodiscard]] const ConfigValue* find(std::string_view key) const;
    [[nodiscard]] bool empty() const { return values_.empty(); }
    [[nodiscard]] const std::map<std::string, ConfigValue, std::less<>>& values() const {
        return values_;
    }

  private:
    std::map<std::string, ConfigValue, std::less<>> values_;
};

/// The names and values of environment variables.
using Environment = std::vector<std::pair<std::string, std::string>>;

Environment process_environment();
/// Returns null if the variable is not set.
const std::string* find_variable(const Environment& environment, std::string_view name);
/// Builds a tree from variables of the form QDRANT__A__B. Names are case-insensitive.
ConfigTree environment_tree(const Environment& environment);
/// Parses a YAML file. `label` names the file in messages.
Result<ConfigTree> read_yaml_file(const std::string& path, const std::string& label);

}  // namespace qdrantd
