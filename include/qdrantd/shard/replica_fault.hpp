// SPDX-License-Identifier: Apache-2.0
// A problem of a local replica, for health reports. Unlike ReplicaCorruption, it is also reported
// for the only replica of a shard.
#pragma once

#include <cstdint>
#include <string>

namespace qdrantd::shard {

struct ReplicaFault {
    /// These values are sent between peers, so do not renumber them.
    enum class Kind : std::uint8_t {
        kCorrupt = 0,    // it will be resynced from another replica
        kNotOpened = 1,  // its files do not open, or it has failed since
        kIndex = 2,      // a payload index could not be built
    };
    Kind kind = Kind::kNotOpened;
    std::string reason;
    bool open = false;  // the replica still serves the data that it has
};

}  // namespace qdrantd::shard
