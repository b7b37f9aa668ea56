// SPDX-License-Identifier: Apache-2.0
// The peer ids that the tests of this module share.
#pragma once

#include <qdrantd/base/ids.hpp>

namespace qdrantd::meta {

inline constexpr PeerId kOne(1);
inline constexpr PeerId kTwo(2);
inline constexpr PeerId kThree(3);

}  // namespace qdrantd::meta
