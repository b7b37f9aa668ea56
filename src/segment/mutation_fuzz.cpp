// SPDX-License-Identifier: Apache-2.0
// Mutations come from the log and from other replicas, and manifests also from snapshots, so both
// decoders must survive arbitrary input.
#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/segment/mutation.hpp>
#include <qdrantd/segment/segment_manifest.hpp>

#include "segment/persist/store_keys.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::segment {

QD_FUZZ_TARGET(mutation_fuzz) {
    if (const auto mutation = decode_mutation(input); mutation.ok()) {
        std::string bytes;
        encode_mutation(*mutation, bytes);
        const auto again = decode_mutation(bytes);
        QD_HOLDS(again.ok());
        std::string same;
        if (again.ok()) encode_mutation(*again, same);
        QD_HOLDS(same == bytes);
        static_cast<void>(slots_needed(*mutation));
    }
    std::string sealed(input);
    ByteWriter(sealed).u64(checksum64(input));
    if (const auto manifest = SegmentManifest::decode(sealed); manifest.ok()) {
        const auto again = SegmentManifest::decode(manifest->encode());
        QD_HOLDS(again.ok() && *again == *manifest);
    }
    static_cast<void>(point_of_key(input));
    static_cast<void>(slot_of_key(input));
    if (const auto row = view_point_value(input); row.ok())
        static_cast<void>(decode_vector_names(row->vectors));
}

}  // namespace qdrantd::segment
