// SPDX-License-Identifier: Apache-2.0
// A mutation is the resolved form of an update to one shard: it contains no filter, condition or
// clock, so replaying it always gives the same state. Mutations are logged, replicated and applied.
// docs/formats/mutation.md describes the disk and wire format, which is versioned by its first
// byte.
//
// Errors: decoding returns kFormat for malformed input. It never returns kChecksum, because the log
// holds the checksum.
// Invariants: the ids in a mutation are unique. Vectors carry their stored names
// (model/vector_generations.hpp), are already normalized for storage, and are complete: a point has
// exactly these vectors afterwards. Each point in PutPoints and PutVectors therefore takes exactly
// one slot.
#pragma once

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::segment {

/// Inserts or replaces whole points.
struct PutPoints {
    std::vector<model::Point> points;
};
/// Replaces all vectors of existing points and keeps their payloads.
struct PutVectors {
    std::vector<model::PointVectors> points;
};
struct RemovePoints {
    std::vector<model::PointId> ids;
};
/// Changes the payload of existing points in place.
struct PatchPayload {
    enum class Kind : std::uint8_t {
        kMerge = 1,
        kMergeAt = 2,
        kOverwrite = 3,
        kRemoveKeys = 4,
        kClear = 5
    };  // on disk: do not renumber
    Kind kind = Kind::kMerge;
    std::vector<model::PointId> ids;
    model::Payload payload;             // kMerge, kMergeAt, kOverwrite
    std::vector<model::JsonPath> keys;  // exactly one for kMergeAt, any number for kRemoveKeys
};
/// Consumes a sequence number without changing anything, for example for an update that matched no
/// point or for a new primary's first log entry.
struct NoOp {};

using Mutation = std::variant<NoOp, PutPoints, PutVectors, RemovePoints, PatchPayload>;

void encode_mutation(const Mutation& mutation, std::string& out);
Result<Mutation> decode_mutation(std::string_view bytes);
/// Decodes into `out` and reuses the vectors that it holds, so a series of similar mutations
/// allocates no memory for them. After an error, the content of `out` is unspecified.
Status decode_mutation(std::string_view bytes, Mutation& out);
/// Encodes a PutPoints of this one point, with its vectors sorted by name. Every replica gets the
/// same bytes for the same content.
std::string canonical_bytes(const model::Point& point);
/// Returns the ids in the order in which the mutation lists them.
std::vector<model::PointId> ids_written_by(const Mutation& mutation);
/// The number of slots that applying the mutation allocates.
std::size_t slots_needed(const Mutation& mutation);

/// Appends the encoding of a PutPoints to `out`, for points that the caller does not own. For each
/// point, call begin_point(), add_vector() for each of its vectors, and end_point().
class PutPointsEncoder {
  public:
    PutPointsEncoder(std::size_t points, std::string& out);
    void begin_point(const model::PointId& id, std::size_t vectors);
    void add_vector(std::string_view stored_name, const model::VectorValue& value);
    void end_point(const model::Payload& payload);

  private:
    std::string& out_;
};

}  // namespace qdrantd::segment
