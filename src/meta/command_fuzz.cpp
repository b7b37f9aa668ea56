// SPDX-License-Identifier: Apache-2.0
// Fuzzes the decoding of metadata entries and snapshots, which come from other peers and the disk.
#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/meta/command.hpp>
#include <qdrantd/meta/state.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::meta {

QD_FUZZ_TARGET(command_fuzz) {
    if (const auto command = decode_command(input); command.ok()) {
        const auto round_trip = decode_command(encode(*command));
        QD_HOLDS(round_trip.ok() && encode(*round_trip) == encode(*command));
        State state;
        static_cast<void>(state.apply(*command));
        const auto restored = State::decode(state.encode());
        QD_HOLDS(restored.ok() && restored->hash() == state.hash());
    }
    std::string sealed(input);
    ByteWriter(sealed).u64(checksum64(input));
    if (const auto state = State::decode(sealed); state.ok()) {
        const auto round_trip = State::decode(state->encode());
        QD_HOLDS(round_trip.ok() && round_trip->hash() == state->hash());
    }
}

}  // namespace qdrantd::meta
