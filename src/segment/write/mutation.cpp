// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/segment/mutation.hpp>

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

void put_id(const model::PointId& id, std::string& out) { id.append_key(out); }

void put_vectors(const model::NamedVectors& vectors, std::string& out) {
    ByteWriter w(out);
    w.varint(vectors.size());
    for (const auto& vector : vectors) {
        w.str(vector.name);
        append_vector(vector.value, out);
    }
}

void put_ids(const std::vector<model::PointId>& ids, std::string& out) {
    ByteWriter(out).varint(ids.size());
    for (const auto& id : ids)
        put_id(id, out);
}

/// Counts are checked against the remaining input before they are used to allocate memory.
class Decoder {
  public:
    explicit Decoder(std::string_view bytes) : in_(bytes) {}

    Result<Mutation> mutation() {
        ByteReader head(in_);
        const auto version = head.u8();
        const auto kind = head.u8();
        if (!head.ok()) return malformed("truncated");
        if (version != kVersion) return malformed("unknown version " + std::to_string(version));
        in_.remove_prefix(2);
        QD_ASSIGN(auto mutation, body(static_cast<Kind>(kind)));
        if (!in_.empty()) return malformed("trailing bytes");
        return mutation;
    }

  private:
    Result<Mutation> body(Kind kind) {
        switch (kind) {
            case Kind::kNone:
                return Mutation(NoOp{});
            case Kind::kPutPoints:
                return put_points();
            case Kind::kPutVectors:
                return put_vectors();
            case Kind::kRemovePoints: {
                RemovePoints remove;
                QD_ASSIGN(remove.ids, ids());
                return Mutation(std::move(remove));
            }
            case Kind::kPatchPayload:
                return patch();
        }
        return malformed("unknown kind " + std::to_string(static_cast<unsigned>(kind)));
    }

    Result<Mutation> put_points() {
        PutPoints put;
        QD_ASSIGN(const auto count, varint());
        for (std::uint64_t i = 0; i < count; ++i) {
            model::Point point;
            QD_ASSIGN(point.id, id());
            QD_ASSIGN(point.vectors, vectors());
            QD_ASSIGN(const auto json, str());
            point.payload = model::Payload::trusted(std::string(json));
            put.points.push_back(std::move(point));
        }
        return Mutation(std::move(put));
    }

    Result<Mutation> put_vectors() {
        PutVectors put;
        QD_ASSIGN(const auto count, varint());
        for (std::uint64_t i = 0; i < count; ++i) {
            model::PointVectors point;
            QD_ASSIGN(point.id, id());
            QD_ASSIGN(point.vectors, vectors());
            put.points.push_back(std::move(point));
        }
        return Mutation(std::move(put));
    }

    Result<Mutation> patch() {
        PatchPayload patch;
        ByteReader r(in_);
        const auto kind = r.u8();
        if (!r.ok()) return malformed("truncated");
        if (kind < 1 || kind > 5) return malformed("unknown payload change");
        in_.remove_prefix(1);
        patch.kind = static_cast<PatchPayload::Kind>(kind);
        QD_ASSIGN(patch.ids, ids());
        QD_ASSIGN(const auto json, str());
        patch.payload = model::Payload::trusted(std::string(json));
        QD_ASSIGN(const auto count, varint());
        for (std::uint64_t i = 0; i < count; ++i) {
            QD_ASSIGN(const auto text, str());
            auto path = model::JsonPath::parse(text);
            if (!path.ok()) return malformed("malformed path");
            patch.keys.push_back(*std::move(path));
        }
        if (patch.kind == PatchPayload::Kind::kMergeAt && patch.keys.size() != 1) {
            return malformed("a merge at a path needs one path");
        }
        return Mutation(std::move(patch));
    }

    Result<std::vector<model::PointId>> ids() {
        std::vector<model::PointId> out;
        QD_ASSIGN(const auto count, varint());
        for (std::uint64_t i = 0; i < count; ++i) {
            QD_ASSIGN(const auto point_id, id());
            out.push_back(point_id);
        }
        return out;
    }

    Result<model::PointId> id() {
        auto id = model::PointId::take_key(in_);
        if (!id.ok()) return malformed("malformed point id");
        return id;
    }

    Result<model::NamedVectors> vectors() {
        model::NamedVectors out;
        QD_ASSIGN(const auto count, varint());
        for (std::uint64_t i = 0; i < count; ++i) {
            model::NamedVector vector;
            QD_ASSIGN(const auto name, str());
            vector.name = std::string(name);
            QD_ASSIGN(vector.value, take_vector(in_));
            out.push_back(std::move(vector));
        }
        return out;
    }

    Result<std::uint64_t> varint() {
        ByteReader r(in_);
        const auto value = r.varint();
        if (!r.ok()) return malformed("truncated");
        in_ = in_.substr(in_.size() - r.left());
        return value;
    }

    Result<std::string_view> str() {
        ByteReader r(in_);
        const auto value = r.str();
        if (!r.ok()) return malformed("truncated");
        in_ = in_.substr(in_.size() - r.left());
        return value;
    }

    std::string_view in_;
};

struct Encoder {
    std::string& out;

    void kind(Kind k) const { ByteWriter(out).u8(static_cast<std::uint8_t>(k)); }

    void operator()(const NoOp&) const { kind(Kind::kNone); }
    void operator()(const PutPoints& put) const {
        kind(Kind::kPutPoints);
        ByteWriter(out).varint(put.points.size());
        for (const auto& point : put.points) {
            put_id(point.id, out);
            put_vectors(point.vectors, out);
            ByteWriter(out).str(point.payload.json());
        }
    }
    void operator()(const PutVectors& put) const {
        kind(Kind::kPutVectors);
        ByteWriter(out).varint(put.points.size());
        for (const auto& point : put.points) {
            put_id(point.id, out);
            put_vectors(point.vectors, out);
        }
    }
    void operator()(const RemovePoints& remove) const {
        kind(Kind::kRemovePoints);
        put_ids(remove.ids, out);
    }
    void operator()(const PatchPayload& patch) const {
        kind(Kind::kPatchPayload);
        ByteWriter(out).u8(static_cast<std::uint8_t>(patch.kind));
        put_ids(patch.ids, out);
        ByteWriter w(out);
        w.str(patch.payload.json());
        w.varint(patch.keys.size());
        for (const auto& key : patch.keys)
            w.str(key.to_string());
    }
};

}  // namespace

void encode_mutation(const Mutation& mutation, std::string& out) {
    ByteWriter(out).u8(kVersion);
    std::visit(Encoder{out}, mutation);
}

Result<Mutation> decode_mutation(std::string_view bytes) { return Decoder(bytes).mutation(); }

std::size_t slots_needed(const Mutation& mutation) {
    if (const auto* points = std::get_if<PutPoints>(&mutation)) return points->points.size();
    if (const auto* vectors = std::get_if<PutVectors>(&mutation)) return vectors->points.size();
    return 0;
}

}  // namespace qdrantd::segment
