// SPDX-License-Identifier: Apache-2.0
// Fuzzes the point requests and responses that peers send. The second byte selects the type.
#include <qdrantd/model/wire.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::model {
namespace {

template <typename... T>
void read_each(std::string_view input) {
    const auto read = [input]<typename Message>(const Message* /*type*/) {
        const auto value = read_wire<Message>(input);
        if (!value.ok()) return;
        std::string bytes;
        append_wire(*value, bytes);
        const auto again = read_wire<Message>(bytes);
        QD_HOLDS(again.ok());
        std::string reencoded;
        if (again.ok()) append_wire(*again, reencoded);
        QD_HOLDS(reencoded == bytes);
    };
    (read(static_cast<const T*>(nullptr)), ...);
}

}  // namespace

QD_FUZZ_TARGET(wire_fuzz) {
    read_each<UpdateOperation, QueryRequest, RetrieveRequest, ScrollRequest, CountRequest,
              UpdateResult, StoredSizes, ScrollPage, std::vector<ScoredPoint>, std::vector<Record>,
              FacetRequest, std::vector<FacetHit>>(input);
}

}  // namespace qdrantd::model
