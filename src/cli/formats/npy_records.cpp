// SPDX-License-Identifier: Apache-2.0
// Points from an array of vectors alone; their ids are the numbers of the rows.
#include "cli/formats/file_records.hpp"

namespace qdrantd::cli {

namespace {

class ArrayRecords : public RecordSource {
  public:
    ArrayRecords(NpyFile file, InputHints hints)
        : file_(std::move(file)), hints_(std::move(hints)) {}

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
    auto counted = hints;
    if (!counted.first_id) counted.first_id = 0;
    return std::make_unique<ArrayRecords>(std::move(file), std::move(counted));
}

}  // namespace qdrantd::cli
