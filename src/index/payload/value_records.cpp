// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/value_records.hpp>

#include <utility>

#include "index/payload/payload_index_impl.hpp"
#include "index/payload/value_codec.hpp"

namespace qdrantd::index {

namespace {

/// A record is loaded under one lock, which takes a few hundred microseconds at this size.
constexpr std::size_t kValueRecordBytes = 16 << 10;

/// Collects the entries of one field until they fill a record.
class FieldRecord {
  public:
    FieldRecord(const SavedField& field, const Roaring& slots, OpSeq seq)
        : slots_(slots), header_(value_record_prefix(field)) {
        ByteWriter(header_).u64(seq.value);
        extractor_.path = field.path;
        extractor_.array = field.nested;
        if (field.nested) extractor_.inner = field.path.inside(*field.nested);
    }

    bool add(Slot slot, const model::PayloadReader& payload, std::string& out) {
        if (!slots_.contains(slot)) return false;
        extractor_.read(payload, extracted_);
        ByteWriter writer(entries_);
        writer.varint(slot - std::exchange(previous_, slot));
        if (extractor_.array) writer.varint(extracted_.count);
        for (std::size_t i = 0; i < extracted_.count; ++i)
            encode_path_values(extracted_.at(i).values, writer);
        if (entries_.size() >= kValueRecordBytes) flush(out);
        return true;
    }
    void flush(std::string& out) {
        if (entries_.empty()) return;
        ByteWriter(out).varint(header_.size() + entries_.size());
        out.append(header_).append(entries_);
        entries_.clear();
        previous_ = 0;
    }

  private:
    const Roaring& slots_;
    FieldExtractor extractor_;
    ExtractedPath extracted_;
    std::string header_, entries_;
    Slot previous_ = 0;
};

bool decode_entry(ByteReader& in, bool is_nested, ExtractedPath& out) {
    const auto objects = is_nested ? in.varint() : 1;
    for (out.count = 0; out.count < objects; ++out.count) {
        if (out.count == out.all.size()) out.all.emplace_back();
        if (!decode_path_values(in, out.all[out.count].values)) return false;
    }
    return in.ok();
}

}  // namespace

struct ValueRecordWriter::State {
    std::string& out;
    std::vector<FieldRecord> fields;
    model::PayloadReader reader;
};

ValueRecordWriter::ValueRecordWriter(const SlotsByField& fields, OpSeq seq, std::string& out)
    : state_(std::make_unique<State>(State{out, {}, {}})) {
    for (const auto& [field, slots] : fields)
        state_->fields.emplace_back(field, slots, seq);
}
ValueRecordWriter::~ValueRecordWriter() = default;

std::size_t ValueRecordWriter::add(Slot slot, std::string_view payload_json) {
    // As in ExtractedPayload, invalid JSON counts as a payload without values.
    static_cast<void>(state_->reader.read(payload_json));
    std::size_t added = 0;
    for (auto& field : state_->fields)
        added += field.add(slot, state_->reader, state_->out) ? 1U : 0U;
    return added;
}

void ValueRecordWriter::finish() {
    for (auto& field : state_->fields)
        field.flush(state_->out);
}

std::optional<std::string_view> take_value_record(std::string_view& bytes) {
    ByteReader in(bytes);
    const auto record = in.str();
    if (!in.ok()) return std::nullopt;
    bytes = in.take(in.left());
    return record;
}

SlotsByField PayloadIndex::take_unsaved() {
    SlotsByField fields;
    const auto lock = impl_->write();
    for (auto& [path, index] : impl_->paths) {
        if (index.ready && index.is_saved())
            fields[{path, index.schema.nested}] = std::exchange(index.unsaved, {});
    }
    return fields;
}

Result<std::size_t> PayloadIndex::load_record(std::string_view record,
                                              const std::function<OpSeq(Slot)>& last_write) {
    ByteReader in(record);
    in.u8();
    in.str();
    const bool is_nested = !in.str().empty();
    const auto prefix = record.substr(0, record.size() - in.left());
    const OpSeq seq(in.u64());
    const auto lock = impl_->write();
    PathIndex* target = nullptr;
    for (auto& [path, index] : impl_->paths) {
        if (index.is_saved() && value_record_prefix({path, index.schema.nested}) == prefix)
            target = &index;
    }
    ExtractedPath extracted;
    std::size_t entries = 0;
    bool is_valid = in.ok();
    for (Slot slot = 0; is_valid && !in.at_end(); ++entries) {
        slot += static_cast<Slot>(in.varint());
        is_valid = decode_entry(in, is_nested, extracted);
        if (is_valid && target != nullptr && target->is_unloaded(slot) && last_write(slot) <= seq)
            target->load(slot, extracted, PathIndex::Source::kRecord);
    }
    if (!is_valid) return Error{ErrorCode::kFormat, "a record is malformed"};
    return entries;
}

}  // namespace qdrantd::index
