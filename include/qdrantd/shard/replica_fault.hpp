// SPDX-License-Identifier: Apache-2.0
// What keeps a shard here from being well, for who looks after the cluster: unlike ReplicaCorruption it is
// told of the only copy, too. Thread safety: value.
#pragma once

#include <cstdint>
#include <string>

namespace qdrantd::shard {

struct ReplicaFault {
    /// Written to the wire: do not renumber.
    enum class Kind : std::uint8_t {
        kCorrupt = 0,    // and to be filled anew from another copy
        kNotOpened = 1,  // its files do not open, or it failed since
        kIndex = 2,      // a payload index could not be built
    };
    Kind kind = Kind::kNotOpened;
    std::string reason;
    bool open = false;  // it answers with what it has
};

}  // namespace qdrantd::shard
