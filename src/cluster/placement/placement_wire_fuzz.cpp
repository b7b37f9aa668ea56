// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/placement_wire.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::cluster {

QD_FUZZ_TARGET(placement_wire_fuzz) {
    if (const auto inventory = from_wire<DiskInventory>(input); inventory.ok()) {
        const auto again = from_wire<DiskInventory>(to_wire(*inventory));
        QD_HOLDS(again.ok() && *again == *inventory);
    }
    if (const auto report = from_wire<PlacementReport>(input); report.ok()) {
        const auto bytes = to_wire(*report);
        const auto again = from_wire<PlacementReport>(bytes);
        QD_HOLDS(again.ok() && to_wire(*again) == bytes);
    }
}

}  // namespace qdrantd::cluster
