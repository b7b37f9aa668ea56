// SPDX-License-Identifier: Apache-2.0
// Reads points from a NumPy array without payloads. The row numbers serve as IDs.
#include "cli/formats/file_records.hpp"

namespace qdrantd::cli {

namespace {

class NpyRecords : public RecordSource {
  public:
    NpyRecords(NpyFile file, InputHints hints) : file_(std::move(file)), hints_(std::move(hints)) {}

    Result<bool> next(Record& record) override {
        record.json.clear();
        record.line = file_.reader->row();
        QD_ASSIGN(const bool more, file_.reader->next(vector_));
        if (!more) return false;
        PointJsonBuilder point(record.json, record_id({}, record.line, hints_).json);
        point.vector(vector_, hints_.vector_name);
        point.done();
        return true;
    }
    [[nodiscard]] double fraction() const override { return file_.input->fraction(); }
    [[nodiscard]] std::string_view place() const override { return "row"; }
    [[nodiscard]] bool uses_row_numbers_as_ids() const override { return true; }

  private:
    NpyFile file_;
    InputHints hints_;
    std::string vector_;
};

}  // namespace

std::unique_ptr<RecordSource> npy_records(NpyFile file, const InputHints& hints) {
    auto numbered_hints = hints;
    if (!numbered_hints.first_id) numbered_hints.first_id = 0;
    return std::make_unique<NpyRecords>(std::move(file), std::move(numbered_hints));
}

}  // namespace qdrantd::cli
