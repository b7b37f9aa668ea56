// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/copy.hpp"

#include <deque>

#include <fmt/format.h>

#include "cli/client/api_key.hpp"
#include "cli/client/collection_spec.hpp"
#include "cli/client/overview.hpp"
#include "cli/client/point_scroller.hpp"
#include "cli/client/uploader.hpp"
#include "cli/io/resume_file.hpp"
#include "cli/io/terminal.hpp"
#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

/// The resume position of a finished collection, kept while others remain to be copied.
constexpr std::string_view kCopyComplete = "whole";

/// The name is encoded because it may contain characters that are invalid in file names.
std::string resume_file_path(const std::string& collection) {
    return url_encode(collection) + ".qdrantd-copy";
}

class CollectionCopy {
  public:
    CollectionCopy(const Context& context, const CopyOptions& options, std::string name)
        : source_(options.from),
          target_(context.server),
          options_(options),
          name_(std::move(name)),
          target_name_(options.as.empty() ? name_ : options.as),
          resume_file_(resume_file_path(target_name_),
                       fmt::format("{} of {} to {} of {}", name_, source_.display_url(),
                                   target_name_, target_.display_url())) {}

    Result<std::uint64_t> run();
    void remove_resume_file() { resume_file_.remove(); }

  private:
    Status prepare();
    Status transfer(Uploader& uploader, std::uint64_t expected);
    std::string resume_offset(const Uploader& uploader);
    Status copy_aliases();

    RestClient source_, target_;
    const CopyOptions& options_;
    std::string name_, target_name_;
    ResumeFile resume_file_;
    struct PageEnd {
        std::uint64_t records;
        std::string offset;  // the offset of the next page
    };
    std::deque<PageEnd> page_ends_;  // one for each page in flight
    std::string offset_ = "null";    // JSON; all earlier points are in the target
    Progress progress_{"points"};
};

/// Applies --shards and --replicas to the source's collection spec.
Result<Json> apply_overrides(const std::string& spec, const CopyOptions& options) {
    QD_ASSIGN(const auto parsed, Json::parse(spec));
    JsonWriter out;
    out.begin_object();
    out.key("create").begin_object();
    for (const auto& [key, value] : parsed["create"].members()) {
        const bool replaced = (key == "shard_number" && options.shards > 0) ||
                              (key == "replication_factor" && options.replicas > 0);
        if (!replaced) out.member(key, RawJson{value.dump()});
    }
    if (options.shards > 0) out.member("shard_number", options.shards);
    if (options.replicas > 0) out.member("replication_factor", options.replicas);
    out.end_object();
    for (const auto* section : {"indexes", "shard_keys", "change"})
        out.member(section, RawJson{parsed[section].dump()});
    out.end_object();
    return Json::parse(out.text());
}

Status CollectionCopy::prepare() {
    QD_ASSIGN(const bool exists, collection_exists(target_, target_name_));
    if (exists && resume_file_.position() == kCopyComplete) return {};
    if (exists && !resume_file_.position().empty()) {
        offset_ = resume_file_.position();
        note(fmt::format("{}: resuming an interrupted copy", name_));
        return {};
    }
    if (exists) {
        return Error{
            ErrorCode::kAlreadyExists,
            fmt::format(
                "the collection {} already exists: delete it, or choose another name with --as",
                target_name_)};
    }
    QD_ASSIGN(const auto spec, fetch_collection_spec(source_, name_));
    QD_ASSIGN(const auto target_spec, apply_overrides(spec, options_));
    resume_file_.remove();  // a stale file, whose target collection was deleted
    QD_TRY(create_collection_from_spec(target_, target_name_, target_spec));
    resume_file_.save(offset_);
    return {};
}

/// Returns the offset from which a later run can safely resume.
std::string CollectionCopy::resume_offset(const Uploader& uploader) {
    for (; !page_ends_.empty() && page_ends_.front().records <= uploader.completed_records();
         page_ends_.pop_front()) {
        if (!page_ends_.front().offset.empty()) offset_ = page_ends_.front().offset;
    }
    return offset_;
}

Status CollectionCopy::transfer(Uploader& uploader, std::uint64_t expected) {
    std::uint64_t records = 0;
    ScrollOptions from{name_, {}, true, true, 500, offset_};
    PointScroller pages(source_, std::move(from));
    for (;;) {
        QD_ASSIGN(const bool more, pages.next());
        if (!more) return {};
        Batch batch;
        const auto before = records;
        for (const auto& point : pages.points()) {
            if (batch.points() > 0 && batch.shard_key != point.shard_key) {
                batch.records = before;
                QD_TRY(uploader.add(std::exchange(batch, {})));
            }
            batch.shard_key = point.shard_key;
            auto plain = point;
            plain.shard_key = {};
            batch.add(plain.text(), ++records);
        }
        batch.records = records;
        QD_TRY(uploader.add(std::move(batch)));
        page_ends_.push_back({records, pages.offset()});
        resume_file_.save_throttled(resume_offset(uploader));
        progress_.show(uploader.points(), expected);
    }
}

Status CollectionCopy::copy_aliases() {
    QD_ASSIGN(const auto response, source_.get(collection_path(name_) + "/aliases"));
    const auto aliases = response["result"]["aliases"].items();
    if (aliases.empty()) return {};
    JsonWriter body;
    body.begin_list_object("actions");
    for (const auto& alias : aliases) {
        body.value(
            {{"create_alias",
              {{"collection_name", target_name_}, {"alias_name", alias["alias_name"].text()}}}});
    }
    body.end_list_object();
    QD_TRY(target_.post("/collections/aliases", body.text()));
    return {};
}

Result<std::uint64_t> CollectionCopy::run() {
    QD_TRY(prepare());
    if (resume_file_.position() == kCopyComplete) return count_points(target_, target_name_);
    QD_ASSIGN(const auto expected, count_points(source_, name_));
    Uploader uploader(
        target_.address(), target_name_, options_.connections,
        [&](std::uint64_t, const Error& error) {
            note(fmt::format("{}: the target rejected a point: {}", name_, error.message));
            return false;
        });
    const auto sent = transfer(uploader, expected);
    const auto written = uploader.finish();
    if (!written.ok() || !sent.ok()) {
        resume_file_.save(resume_offset(uploader));
        return written.ok() ? sent.error() : written.error();
    }
    if (options_.aliases) QD_TRY(copy_aliases());
    QD_ASSIGN(const auto source_points, count_points(source_, name_));
    QD_ASSIGN(const auto target_points, count_points(target_, target_name_));
    if (source_points == target_points && options_.all) {
        resume_file_.save(std::string(kCopyComplete));
    } else {
        resume_file_.remove();
    }
    if (source_points == target_points) return target_points;
    return Error{
        ErrorCode::kInternal,
        fmt::format("{} has {}, but its copy has {}. If it was written to during the copy, delete "
                    "the copy, stop the writers and try again",
                    name_, pluralize(source_points, "point"), format_count(target_points))};
}

}  // namespace

Result<int> copy_collections(const Context& context, const CopyOptions& requested) {
    auto names = requested.collections;
    auto options = requested;
    options.from.ca_file = context.server.ca_file;
    QD_ASSIGN(options.from.api_key,
              read_api_key(options.from_key_file, {"QDRANTD_SOURCE_API_KEY"}));
    if (options.all) {
        RestClient source(options.from);
        QD_ASSIGN(names, collection_names(source));
    }
    if (names.empty())
        return Error{ErrorCode::kBadInput, "name the collections to copy, or all with --all"};
    if (names.size() > 1 && !options.as.empty())
        return Error{ErrorCode::kBadInput, "--as requires exactly one collection"};
    std::vector<std::string> copied;
    for (const auto& name : names) {
        const auto started = std::chrono::steady_clock::now();
        QD_ASSIGN(const auto points, CollectionCopy(context, options, name).run());
        const std::chrono::duration<double> time = std::chrono::steady_clock::now() - started;
        copied.push_back(json_text({{"name", name}, {"points", points}}));
        if (context.json) continue;
        print(fmt::format("{}: copied {} in {}; the point counts match\n", sanitize(name),
                          pluralize(points, "point"), format_duration(time)));
    }
    // The resume files were kept until now, so that a rerun would skip finished collections.
    for (const auto& name : names)
        CollectionCopy(context, options, name).remove_resume_file();
    if (context.json) print(json_line({{"copied", RawJson{json_array(copied)}}}));
    return kDone;
}

}  // namespace qdrantd::cli
