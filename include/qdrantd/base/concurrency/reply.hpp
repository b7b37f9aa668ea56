// SPDX-License-Identifier: Apache-2.0
// The completion callback of an asynchronous operation. It is called exactly once, on any thread,
// and must not block.
#pragma once

#include <qdrantd/base/result.hpp>
#include <qdrantd/base/unique_function.hpp>

namespace qdrantd {

template <typename T>
using Reply = UniqueFunction<void(Result<T>)>;

}  // namespace qdrantd
