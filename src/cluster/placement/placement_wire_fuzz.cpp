// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/placement_wire.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::cluster {

QD_FUZZ_TARGET(placement_wire_fuzz) {
    if (const auto stock = decode_disk_inventory(input); stock.ok()) {
        const auto again = decode_disk_inventory(encode(*stock));
        QD_HOLDS(again.ok() && *again == *stock);
    }
    if (const auto report = decode_report(input); report.ok()) {
        const auto bytes = encode(*report);
        const auto again = decode_report(bytes);
        QD_HOLDS(again.ok() && encode(*again) == bytes);
    }
}

}  // namespace qdrantd::cluster
