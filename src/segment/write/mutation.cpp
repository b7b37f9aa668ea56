// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/segment/mutation.hpp>

#include <algorithm>
#include <utility>

#include <qdrantd/base/bytes.hpp>

#include "segment/write/vector_encoding.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::uint8_t kVersion = 1;

// These values are on disk and on the wire: do not renumber.
enum class Kind : std::uint8_t {
    kNone = 0,
    kPutPoints = 1,
    kPutVectors = 2,
    kRemovePoints = 3,
    kPatchPayload = 4,
};

Error malformed(std::string_view problem) {
    return {ErrorCode::kFormat, "cannot decode mutation: " + std::string(problem)};
}

/// Overwrites its outputs in place. A list grows only as its elements are read, so a forged count
/// allocates no more than the input justifies.
class Decoder {
  public:
    explicit Decoder(std::string_view bytes) : bytes_(bytes), in_(bytes) {}

    Status read(Mutation& out) {
        const auto version = in_.u8();
        const auto kind = in_.u8();
        QD_TRY(check_length());
        if (version != kVersion) return malformed("unknown version " + std::to_string(version));
        QD_TRY(read_body(static_cast<Kind>(kind), out));
        return in_.at_end() ? Status() : malformed("trailing bytes");
    }

  private:
    Status read_body(Kind kind, Mutation& out) {
        switch (kind) {
            case Kind::kNone:
                out = NoOp{};
                return {};
            case Kind::kPutPoints:
                if (!std::holds_alternative<PutPoints>(out)) out = PutPoints{};
                return read(std::get<PutPoints>(out).points);
            case Kind::kPutVectors:
                return read(out.emplace<PutVectors>().points);
            case Kind::kRemovePoints:
                return read(out.emplace<RemovePoints>().ids);
            case Kind::kPatchPayload:
                return read(out.emplace<PatchPayload>());
        }
        return malformed("unknown kind " + std::to_string(static_cast<unsigned>(kind)));
    }

    template <typename T>
    Status read(std::vector<T>& list) {
        const auto count = in_.varint();
        QD_TRY(check_length());
        if (count < list.size()) list.resize(count);
        for (std::size_t i = 0; i < count; ++i)
            QD_TRY(read(i < list.size() ? list[i] : list.emplace_back()));
        return {};
    }

    Status read(model::Point& point) {
        QD_TRY(read(point.id));
        QD_TRY(read(point.vectors));
        return read(point.payload);
    }

    Status read(model::PointVectors& point) {
        QD_TRY(read(point.id));
        return read(point.vectors);
    }

    Status read(PatchPayload& patch) {
        const auto kind = in_.u8();
        QD_TRY(check_length());
        if (kind < 1 || kind > 5) return malformed("unknown payload change");
        patch.kind = static_cast<PatchPayload::Kind>(kind);
        QD_TRY(read(patch.ids));
        QD_TRY(read(patch.payload));
        QD_TRY(read(patch.keys));
        if (patch.kind == PatchPayload::Kind::kMergeAt && patch.keys.size() != 1)
            return malformed("a merge at a path needs one path");
        return {};
    }

    Status read(model::PointId& id) {
        auto rest = unread();
        const auto taken = model::PointId::take_key(rest);
        if (!taken.ok()) return malformed("malformed point id");
        id = *taken;
        in_ = ByteReader(rest);
        return {};
    }

    Status read(model::NamedVector& vector) {
        vector.name = in_.str();
        QD_TRY(check_length());
        auto rest = unread();
        QD_TRY(take_vector(rest, vector.value));
        in_ = ByteReader(rest);
        return {};
    }

    Status read(model::Payload& payload) {
        payload = model::Payload::trusted(std::string(in_.str()));
        return check_length();
    }

    Status read(model::JsonPath& path) {
        auto parsed = model::JsonPath::parse(in_.str());
        QD_TRY(check_length());
        if (!parsed.ok()) return malformed("malformed path");
        path = *std::move(parsed);
        return {};
    }

    [[nodiscard]] Status check_length() const {
        return in_.ok() ? Status() : malformed("truncated");
    }
    [[nodiscard]] std::string_view unread() const {
        return bytes_.substr(bytes_.size() - in_.left());
    }

    const std::string_view bytes_;
    ByteReader in_;
};

void put_kind(Kind kind, std::string& out) {
    ByteWriter writer(out);
    writer.u8(kVersion);
    writer.u8(static_cast<std::uint8_t>(kind));
}

struct Encoder {
    std::string& out;

    void operator()(const NoOp&) const { put_kind(Kind::kNone, out); }
    void operator()(const PutPoints& put) const {
        PutPointsEncoder encoder(put.points.size(), out);
        for (const auto& point : put.points) {
            add(point.id, point.vectors);
            encoder.end_point(point.payload);
        }
    }
    void operator()(const PutVectors& put) const {
        put_kind(Kind::kPutVectors, out);
        ByteWriter(out).varint(put.points.size());
        for (const auto& point : put.points)
            add(point.id, point.vectors);
    }
    void operator()(const RemovePoints& remove) const {
        put_kind(Kind::kRemovePoints, out);
        add(remove.ids);
    }
    void operator()(const PatchPayload& patch) const {
        put_kind(Kind::kPatchPayload, out);
        ByteWriter writer(out);
        writer.u8(static_cast<std::uint8_t>(patch.kind));
        add(patch.ids);
        writer.str(patch.payload.json());
        writer.varint(patch.keys.size());
        for (const auto& key : patch.keys)
            writer.str(key.to_string());
    }

    void add(const std::vector<model::PointId>& ids) const {
        ByteWriter(out).varint(ids.size());
        for (const auto& id : ids)
            id.append_key(out);
    }
    void add(const model::PointId& id, const model::NamedVectors& vectors) const {
        id.append_key(out);
        ByteWriter(out).varint(vectors.size());
        for (const auto& vector : vectors)
            add(vector.name, vector.value);
    }
    void add(std::string_view name, const model::VectorValue& value) const {
        ByteWriter(out).str(name);
        append_vector(value, out);
    }
};

}  // namespace

PutPointsEncoder::PutPointsEncoder(std::size_t points, std::string& out) : out_(out) {
    put_kind(Kind::kPutPoints, out_);
    ByteWriter(out_).varint(points);
}

void PutPointsEncoder::begin_point(const model::PointId& id, std::size_t vectors) {
    id.append_key(out_);
    ByteWriter(out_).varint(vectors);
}

void PutPointsEncoder::add_vector(std::string_view stored_name, const model::VectorValue& value) {
    Encoder{out_}.add(stored_name, value);
}

void PutPointsEncoder::end_point(const model::Payload& payload) {
    ByteWriter(out_).str(payload.json());
}

void encode_mutation(const Mutation& mutation, std::string& out) {
    std::visit(Encoder{out}, mutation);
}

std::string canonical_bytes(const model::Point& point) {
    std::vector<const model::NamedVector*> vectors;
    for (const auto& vector : point.vectors)
        vectors.push_back(&vector);
    std::sort(vectors.begin(), vectors.end(),
              [](const auto* a, const auto* b) { return a->name < b->name; });
    std::string bytes;
    PutPointsEncoder encoder(1, bytes);
    encoder.begin_point(point.id, vectors.size());
    for (const auto* vector : vectors)
        encoder.add_vector(vector->name, vector->value);
    encoder.end_point(point.payload);
    return bytes;
}

Status decode_mutation(std::string_view bytes, Mutation& out) { return Decoder(bytes).read(out); }

Result<Mutation> decode_mutation(std::string_view bytes) {
    Mutation mutation;
    QD_TRY(decode_mutation(bytes, mutation));
    return mutation;
}

std::vector<model::PointId> ids_written_by(const Mutation& mutation) {
    if (const auto* removal = std::get_if<RemovePoints>(&mutation)) return removal->ids;
    if (const auto* patch = std::get_if<PatchPayload>(&mutation)) return patch->ids;
    std::vector<model::PointId> ids;
    if (const auto* put = std::get_if<PutPoints>(&mutation)) {
        for (const auto& point : put->points)
            ids.push_back(point.id);
    } else if (const auto* vectors = std::get_if<PutVectors>(&mutation)) {
        for (const auto& point : vectors->points)
            ids.push_back(point.id);
    }
    return ids;
}

std::size_t slots_needed(const Mutation& mutation) {
    if (const auto* points = std::get_if<PutPoints>(&mutation)) return points->points.size();
    if (const auto* vectors = std::get_if<PutVectors>(&mutation)) return vectors->points.size();
    return 0;
}

}  // namespace qdrantd::segment
