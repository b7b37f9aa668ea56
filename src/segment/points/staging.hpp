// SPDX-License-Identifier: Apache-2.0
// The changes that are staged but not yet published, which only the writer sees.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/point/point_id.hpp>

namespace qdrantd::segment {

struct Staging {
    struct Place {
        Slot slot = kNoSlot;   // the latest slot, staged or published
        bool removed = false;  // the point does not exist
    };
    struct PayloadChange {
        bool new_slot = false;
        std::string published;  // for an existing slot, the payload that the indexes contain
        std::string now;
    };
    struct Tombstone {
        Slot slot = kNoSlot;
        std::uint64_t seq = 0;
    };
    struct Purged {
        Slot slot = kNoSlot;
        std::string payload;
    };

    std::unordered_map<model::PointId, Place> places;
    std::unordered_map<Slot, PayloadChange> payloads;
    std::unordered_map<Slot, std::uint64_t> versions;  // for points changed in place
    std::vector<Tombstone> tombstoned;
    std::vector<Purged> purged;
    Slot next_slot = 0;
    std::uint64_t live = 0;

    void restart(Slot slots, std::uint64_t points) {
        places.clear();
        payloads.clear();
        versions.clear();
        tombstoned.clear();
        purged.clear();
        next_slot = slots;
        live = points;
    }
};

}  // namespace qdrantd::segment
