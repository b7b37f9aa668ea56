// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/import.hpp"

#include <atomic>
#include <charconv>

#include <fmt/format.h>

#include "cli/client/collection_spec.hpp"
#include "cli/client/uploader.hpp"
#include "cli/io/resume_file.hpp"
#include "cli/io/terminal.hpp"
#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kBatchBytesMax = std::size_t{4} << 20;
/// Errors beyond this number are only counted.
constexpr std::uint64_t kErrorsShown = 20;

struct Totals {
    std::uint64_t points = 0, skipped = 0;
};

Error stopped_at_first_error() {
    return {ErrorCode::kBadInput,
            "stopped at the first error; use --on-error skip to skip invalid records"};
}

class FileImport {
  public:
    FileImport(const Context& context, const ImportOptions& options, const std::string& path)
        : server_(context.server),
          options_(options),
          path_(path),
          resume_file_(path == "-" ? "" : path + ".qdrantd-import",
                       fmt::format("{} into {} of {}", file_signature(path), options.collection,
                                   server_.display_url())) {}

    Result<Totals> run();

  private:
    Result<bool> next(Record& record);
    bool reject_record(std::uint64_t line, const Error& error);
    Status prepare(const Record& first);
    Status skip_completed(Record& record, bool& more);
    Status upload(Uploader& uploader, Record& record, bool more);

    RestClient server_;
    const ImportOptions& options_;
    std::string path_;
    ResumeFile resume_file_;
    bool resuming_ = false;  // an earlier run is being resumed
    std::unique_ptr<RecordSource> source_;
    std::uint64_t records_ = 0;  // read so far
    std::atomic<std::uint64_t> rejected_{0};
    Progress progress_{"points"};
};

/// Reports an invalid record. Returns false if the import must stop.
bool FileImport::reject_record(std::uint64_t line, const Error& error) {
    const auto number = ++rejected_;
    if (!options_.skip_errors || number <= kErrorsShown)
        note(fmt::format("{}: {} {}: {}", path_, source_->place(), line, error.message));
    if (options_.skip_errors && number == kErrorsShown)
        note("further errors are counted but not shown");
    return options_.skip_errors;
}

/// Reads the next valid record.
Result<bool> FileImport::next(Record& record) {
    for (;;) {
        auto more = source_->next(record);
        if (more.ok()) {
            records_ += *more ? 1U : 0U;
            return more;
        }
        if (more.error().code != ErrorCode::kFormat) return with_context(path_, more.error());
        ++records_;
        if (!reject_record(record.line, more.error())) return stopped_at_first_error();
    }
}

Status FileImport::prepare(const Record& first) {
    QD_ASSIGN(const bool exists, collection_exists(server_, options_.collection));
    resuming_ = exists && !resume_file_.position().empty() && !options_.from_start;
    // A resume file for a deleted collection would skip records that the new one lacks.
    if (!resuming_) resume_file_.remove();
    if (!exists) {
        auto spec = source_->collection();
        if (spec.empty()) {
            const auto point = Json::parse(first.json);
            if (!point.ok())
                return Error{ErrorCode::kBadInput,
                             fmt::format("{}: {} {}: {}", path_, source_->place(), first.line,
                                         point.error().message)};
            QD_ASSIGN(spec, infer_collection_spec(*point, options_.distance));
        }
        QD_ASSIGN(const auto parsed, Json::parse(spec));
        QD_TRY(create_collection_from_spec(server_, options_.collection, parsed));
        note(fmt::format("created the collection {}: {}", options_.collection,
                         parsed["create"]["vectors"].dump()));
        return {};
    }
    if (!source_->uses_row_numbers_as_ids() || resuming_) return {};
    QD_ASSIGN(const auto points, count_points(server_, options_.collection));
    if (points == 0) return {};
    return Error{ErrorCode::kBadInput,
                 fmt::format("{} has no IDs, and numbering its rows from 0 could overwrite some of "
                             "the {} in the collection; use --first-id N to start at N",
                             path_, pluralize(points, "point"))};
}

/// Reads past the records that an earlier run has completed.
Status FileImport::skip_completed(Record& record, bool& more) {
    if (!resuming_) return {};
    std::uint64_t done = 0;
    const auto& text = resume_file_.position();
    std::from_chars(text.data(), text.data() + text.size(), done);
    note(fmt::format("{}: resuming after {}; use --from-start to start over", path_,
                     pluralize(done, "record")));
    while (more && records_ <= done) {
        QD_ASSIGN(more, next(record));
    }
    return {};
}

Status FileImport::upload(Uploader& uploader, Record& record, bool more) {
    Batch batch;
    const auto send = [&]() -> Status {
        // The current record is not part of the batch yet.
        batch.records = records_ - (more ? 1U : 0U);
        return uploader.add(std::exchange(batch, {}));
    };
    while (more) {
        const bool full = batch.points() == options_.batch ||
                          batch.bytes() + record.json.size() > kBatchBytesMax ||
                          batch.shard_key != record.shard_key;
        if (full && batch.points() > 0) {
            QD_TRY(send());
            // Until a batch completes, the position saved by an earlier run stays valid.
            if (uploader.completed_records() > 0)
                resume_file_.save_throttled(fmt::format("{}", uploader.completed_records()));
            progress_.show(uploader.points(), 0, source_->fraction());
        }
        batch.shard_key = record.shard_key;
        batch.add(record.json, record.line);
        const auto has_next = next(record);
        if (!has_next.ok()) {
            QD_TRY(send());  // upload the records that precede the error
            return has_next.error();
        }
        more = *has_next;
    }
    return send();
}

Result<Totals> FileImport::run() {
    auto opened = open_records(path_, options_.hints);
    if (!opened.ok()) return with_context(path_, opened.error());
    source_ = std::move(opened).value();
    Record record;
    QD_ASSIGN(bool more, next(record));
    if (!more) return Totals{0, rejected_};
    QD_TRY(prepare(record));
    QD_TRY(skip_completed(record, more));
    Uploader uploader(
        server_.address(), options_.collection, options_.connections,
        [this](std::uint64_t line, const Error& error) { return reject_record(line, error); });
    const auto sent = upload(uploader, record, more);
    const auto written = uploader.finish();
    if (!sent.ok() || !written.ok()) {
        if (uploader.completed_records() > 0)
            resume_file_.save(fmt::format("{}", uploader.completed_records()));
        if (rejected_ > 0 && !options_.skip_errors) return stopped_at_first_error();
        return written.ok() ? sent.error() : written.error();
    }
    resume_file_.remove();
    return Totals{uploader.points(), rejected_};
}

}  // namespace

Result<int> import_files(const Context& context, const ImportOptions& options) {
    const auto started = std::chrono::steady_clock::now();
    Totals totals;
    for (const auto& path : options.files) {
        QD_ASSIGN(const auto file_totals, FileImport(context, options, path).run());
        totals.points += file_totals.points;
        totals.skipped += file_totals.skipped;
    }
    const std::chrono::duration<double> time = std::chrono::steady_clock::now() - started;
    const auto rate = static_cast<std::uint64_t>(static_cast<double>(totals.points) / time.count());
    if (context.json) {
        print(json_line({{"points", totals.points},
                         {"left_out", totals.skipped},
                         {"seconds", time.count()},
                         {"points_per_second", rate}}));
    } else {
        print(fmt::format("{} in {} ({}/s) into {}{}\n", pluralize(totals.points, "point"),
                          format_duration(time), format_count(rate), sanitize(options.collection),
                          totals.skipped == 0
                              ? ""
                              : fmt::format("; {} skipped", pluralize(totals.skipped, "record"))));
    }
    return totals.skipped == 0 ? kDone : kPartialSuccess;
}

}  // namespace qdrantd::cli
