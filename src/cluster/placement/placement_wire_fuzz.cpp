// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/placement_wire.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::cluster {

QD_FUZZ_TARGET(placement_wire_fuzz) {
    if (const auto inventory = decode_disk_inventory(input); inventory.ok()) {
        const auto again = decode_disk_inventory(encode(*inventory));
        QD_HOLDS(again.ok() && *again == *inventory);
    }
    if (const auto report = decode_report(input); report.ok()) {
        const auto bytes = encode(*report);
        const auto again = decode_report(bytes);
        QD_HOLDS(again.ok() && encode(*again) == bytes);
    }
}

}  // namespace qdrantd::cluster
