// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/import.hpp"

#include <atomic>
#include <charconv>

#include <fmt/format.h>

#include "cli/client/collection_spec.hpp"
#include "cli/io/text_format.hpp"
#include "cli/io/terminal.hpp"
#include "cli/client/uploader.hpp"
#include "cli/io/resume_file.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kBatchBytesMax = std::size_t{4} << 20;
/// So many errors are shown one by one.
constexpr std::uint64_t kErrorsShown = 20;

struct Totals {
    std::uint64_t points = 0, skipped = 0;
};

Error stopped() {
    return {ErrorCode::kBadInput,
            "stopped at the first error; --on-error skip goes on without such records"};
}

class FileImport {
  public:
    FileImport(const Context& context, const ImportOptions& options, const std::string& path)
        : server_(context.server),
          options_(options),
          path_(path),
          mark_(path == "-" ? "" : path + ".qdrantd-import",
                fmt::format("{} into {} of {}", file_signature(path), options.collection,
                            server_.display_url())) {}

    Result<Totals> run();

  private:
    Result<bool> next(Record& record);
    bool refuse(std::uint64_t line, const Error& why);
    Status prepare(const Record& first);
    Status skip_done(Record& record, bool& more);
    Status upload(Uploader& uploader, Record& record, bool more);

    RestClient server_;
    const ImportOptions& options_;
    std::string path_;
    ResumeFile mark_;
    bool goes_on_ = false;  // where an earlier run ended
    std::unique_ptr<RecordSource> source_;
    std::uint64_t records_ = 0;  // read so far
    std::atomic<std::uint64_t> refused_{0};
    Progress progress_{"points"};
};

/// Tells of a record that is left out; false where that ends the import.
bool FileImport::refuse(std::uint64_t line, const Error& why) {
    const auto number = ++refused_;
    if (!options_.skip_errors || number <= kErrorsShown)
        note(fmt::format("{}: {} {}: {}", path_, source_->place(), line, why.message));
    if (options_.skip_errors && number == kErrorsShown)
        note("further errors are counted, and not shown");
    return options_.skip_errors;
}

/// The next record that can be read.
Result<bool> FileImport::next(Record& record) {
    for (;;) {
        auto more = source_->next(record);
        if (more.ok()) {
            records_ += *more ? 1U : 0U;
            return more;
        }
        if (more.error().code != ErrorCode::kFormat) return with_context(path_, more.error());
        ++records_;
        if (!refuse(record.line, more.error())) return stopped();
    }
}

Status FileImport::prepare(const Record& first) {
    QD_ASSIGN(const bool there, collection_exists(server_, options_.collection));
    goes_on_ = there && !mark_.position().empty() && !options_.from_start;
    // One of a collection that is gone would leave out records of the new one.
    if (!goes_on_) mark_.remove();
    if (!there) {
        auto recipe = source_->collection();
        if (recipe.empty()) {
            const auto point = Json::parse(first.json);
            if (!point.ok())
                return Error{ErrorCode::kBadInput,
                             fmt::format("{}: {} {}: {}", path_, source_->place(), first.line,
                                         point.error().message)};
            QD_ASSIGN(recipe, infer_collection_spec(*point, options_.distance));
        }
        QD_ASSIGN(const auto parsed, Json::parse(recipe));
        QD_TRY(create_collection_from_spec(server_, options_.collection, parsed));
        note(fmt::format("made the collection {}: {}", options_.collection,
                         parsed["create"]["vectors"].dump()));
        return {};
    }
    if (!source_->uses_row_numbers_as_ids() || goes_on_) return {};
    QD_ASSIGN(const auto points, count_points(server_, options_.collection));
    if (points == 0) return {};
    return Error{
        ErrorCode::kBadInput,
        fmt::format("{} has no ids, and its rows, counted from 0, would replace some of the "
                    "{} of the collection. --first-id N counts them from N on",
                    path_, pluralize(points, "point"))};
}

/// What an earlier run has settled is read again, and not sent.
Status FileImport::skip_done(Record& record, bool& more) {
    if (!goes_on_) return {};
    std::uint64_t done = 0;
    const auto& text = mark_.position();
    std::from_chars(text.data(), text.data() + text.size(), done);
    note(fmt::format("{}: going on after {}; --from-start begins anew", path_,
                     pluralize(done, "record")));
    while (more && records_ <= done) {
        QD_ASSIGN(more, next(record));
    }
    return {};
}

Status FileImport::upload(Uploader& uploader, Record& record, bool more) {
    Batch batch;
    const auto send = [&]() -> Status {
        // The record in hand is not in the batch.
        batch.records = records_ - (more ? 1U : 0U);
        return uploader.add(std::exchange(batch, {}));
    };
    while (more) {
        const bool full = batch.points() == options_.batch ||
                          batch.bytes() + record.json.size() > kBatchBytesMax ||
                          batch.shard_key != record.shard_key;
        if (full && batch.points() > 0) {
            QD_TRY(send());
            // Before, the mark of an earlier run is the better one.
            if (uploader.completed_records() > 0) mark_.move(fmt::format("{}", uploader.completed_records()));
            progress_.show(uploader.points(), 0, source_->fraction());
        }
        batch.shard_key = record.shard_key;
        batch.add(record.json, record.line);
        const auto next_one = next(record);
        if (!next_one.ok()) {
            QD_TRY(send());  // what was read before the error
            return next_one.error();
        }
        more = *next_one;
    }
    return send();
}

Result<Totals> FileImport::run() {
    auto opened = open_records(path_, options_.hints);
    if (!opened.ok()) return with_context(path_, opened.error());
    source_ = std::move(opened).value();
    Record record;
    QD_ASSIGN(bool more, next(record));
    if (!more) return Totals{0, refused_};
    QD_TRY(prepare(record));
    QD_TRY(skip_done(record, more));
    Uploader uploader(server_.address(), options_.collection, options_.connections,
                      [this](std::uint64_t line, const Error& why) { return refuse(line, why); });
    const auto sent = upload(uploader, record, more);
    const auto written = uploader.finish();
    if (!sent.ok() || !written.ok()) {
        if (uploader.completed_records() > 0) mark_.keep(fmt::format("{}", uploader.completed_records()));
        if (refused_ > 0 && !options_.skip_errors) return stopped();
        return written.ok() ? sent.error() : written.error();
    }
    mark_.remove();
    return Totals{uploader.points(), refused_};
}

}  // namespace

Result<int> import_files(const Context& context, const ImportOptions& options) {
    const auto begun = std::chrono::steady_clock::now();
    Totals all;
    for (const auto& path : options.files) {
        QD_ASSIGN(const auto one, FileImport(context, options, path).run());
        all.points += one.points;
        all.skipped += one.skipped;
    }
    const std::chrono::duration<double> time = std::chrono::steady_clock::now() - begun;
    const auto rate = static_cast<std::uint64_t>(static_cast<double>(all.points) / time.count());
    if (context.json) {
        print(JsonObjectBuilder()
                  .add("points", all.points)
                  .add("left_out", all.skipped)
                  .add("seconds", time.count())
                  .add("points_per_second", rate)
                  .done() +
              "\n");
    } else {
        print(fmt::format("{} in {} ({}/s) into {}{}\n", pluralize(all.points, "point"),
                          format_duration(time), format_count(rate), sanitize(options.collection),
                          all.skipped == 0
                              ? ""
                              : fmt::format("; {} left out", pluralize(all.skipped, "record"))));
    }
    return all.skipped == 0 ? kDone : kPartialSuccess;
}

}  // namespace qdrantd::cli
