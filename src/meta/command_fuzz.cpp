// SPDX-License-Identifier: Apache-2.0
// Entries and snapshots of the metadata, as other peers and the disk give them.
#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/meta/command.hpp>
#include <qdrantd/meta/state.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::meta {

QD_FUZZ_TARGET(command_fuzz) {
    if (const auto command = decode_command(input); command.ok()) {
        const auto again = decode_command(encode(*command));
        QD_HOLDS(again.ok() && encode(*again) == encode(*command));
        State state;
        static_cast<void>(state.apply(*command));
        const auto copy = State::decode(state.encode());
        QD_HOLDS(copy.ok() && copy->hash() == state.hash());
    }
    std::string sealed(input);
    ByteWriter(sealed).u64(checksum64(input));
    if (const auto state = State::decode(sealed); state.ok()) {
        const auto again = State::decode(state->encode());
        QD_HOLDS(again.ok() && again->hash() == state->hash());
    }
}

}  // namespace qdrantd::meta
