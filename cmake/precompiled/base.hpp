// SPDX-License-Identifier: Apache-2.0
// The precompiled header of the modules below `model`: the standard library, fmt and `base`.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <charconv>
#include <chrono>
#include <cmath>
#include <condition_variable>
#include <cstdint>
#include <cstring>
#include <deque>
#include <filesystem>
#include <functional>
#include <future>
#include <limits>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/base/unique_function.hpp>

namespace qdrantd::precompiled {

// The functions of this namespace are never called. They make the compiler instantiate the members
// that most sources use, so that this happens once and not in every translation unit.

template <typename T>
void copy_and_move(T& a, T& b) {
    T copied(a);
    T moved(std::move(b));
    a = copied;
    b = std::move(moved);
}

template <typename T>
void use_value() {
    T value{};
    copy_and_move(value, value);
    Result<T> result(value);
    Result<T> failure(Error{});
    copy_and_move(result, failure);
    value = std::as_const(result).value();
    value = *std::move(result);
    failure = std::as_const(failure).error();
    failure = std::move(failure).error();
    std::optional<T> optional(value);
    copy_and_move(optional, optional);
    optional = std::move(value);
}

template <typename T>
void use_list() {
    use_value<T>();
    use_value<std::vector<T>>();
    std::vector<T> list(1);
    list.reserve(2);
    list.resize(1);
    list.push_back(list.front());
    list.push_back(T{});
    list.insert(list.end(), list.begin(), list.end());
}

inline void use_standard_types() {
    use_value<bool>();
    use_value<std::filesystem::path>();
    use_list<std::string>();
    use_list<std::uint32_t>();
    use_list<std::uint64_t>();
    use_list<float>();
    Status status;
    copy_and_move(status, status);
}

}  // namespace qdrantd::precompiled
