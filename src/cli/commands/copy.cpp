// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/copy.hpp"

#include <deque>

#include <fmt/format.h>

#include "cli/client/api_key.hpp"
#include "cli/client/collection_spec.hpp"
#include "cli/client/overview.hpp"
#include "cli/io/text_format.hpp"
#include "cli/client/point_scroller.hpp"
#include "cli/io/terminal.hpp"
#include "cli/client/uploader.hpp"
#include "cli/io/resume_file.hpp"

namespace qdrantd::cli {

namespace {

/// Where the mark of a whole copy stands, while other collections are still to be copied.
constexpr std::string_view kWhole = "whole";

/// A name may have signs that files may not.
std::string mark_path(const std::string& collection) {
    return url_encode(collection) + ".qdrantd-copy";
}

class CollectionCopy {
  public:
    CollectionCopy(const Context& context, const CopyOptions& options, std::string name)
        : source_(options.from),
          target_(context.server),
          options_(options),
          name_(std::move(name)),
          copy_(options.as.empty() ? name_ : options.as),
          mark_(mark_path(copy_), fmt::format("{} of {} to {} of {}", name_, source_.display_url(),
                                              copy_, target_.display_url())) {}

    Result<std::uint64_t> run();
    void forget() { mark_.remove(); }

  private:
    Status prepare();
    Status transfer(Uploader& uploader, std::uint64_t expected);
    std::string settled_offset(const Uploader& uploader);
    Status copy_aliases();

    RestClient source_, target_;
    const CopyOptions& options_;
    std::string name_, copy_;
    ResumeFile mark_;
    struct PageEnd {
        std::uint64_t records;
        std::string offset;  // of the next one
    };
    std::deque<PageEnd> ends_;     // of pages that are on their way
    std::string offset_ = "null";  // JSON; all before it is there
    Progress progress_{"points"};
};

/// The create request with what the caller wants otherwise.
Result<Json> adapted(const std::string& recipe, const CopyOptions& options) {
    QD_ASSIGN(const auto parsed, Json::parse(recipe));
    JsonObjectBuilder create;
    for (const auto& [key, value] : parsed["create"].members()) {
        const bool replaced = (key == "shard_number" && options.shards > 0) ||
                              (key == "replication_factor" && options.replicas > 0);
        if (!replaced) create.add_json(key, value.dump());
    }
    if (options.shards > 0) create.add("shard_number", options.shards);
    if (options.replicas > 0) create.add("replication_factor", options.replicas);
    return Json::parse(JsonObjectBuilder()
                           .add_json("create", create.done())
                           .add_json("indexes", parsed["indexes"].dump())
                           .add_json("shard_keys", parsed["shard_keys"].dump())
                           .add_json("change", parsed["change"].dump())
                           .done());
}

Status CollectionCopy::prepare() {
    QD_ASSIGN(const bool there, collection_exists(target_, copy_));
    if (there && mark_.position() == kWhole) return {};
    if (there && !mark_.position().empty()) {
        offset_ = mark_.position();
        note(fmt::format("{}: going on where an earlier copy ended", name_));
        return {};
    }
    if (there) {
        return Error{ErrorCode::kAlreadyExists,
                     fmt::format("the collection {} is there already: delete it, or name the copy "
                                 "with --as",
                                 copy_)};
    }
    QD_ASSIGN(const auto recipe, fetch_collection_spec(source_, name_));
    QD_ASSIGN(const auto wanted, adapted(recipe, options_));
    mark_.remove();  // of a copy that is gone
    QD_TRY(create_collection_from_spec(target_, copy_, wanted));
    mark_.keep(offset_);
    return {};
}

/// Where a later copy may go on.
std::string CollectionCopy::settled_offset(const Uploader& uploader) {
    for (; !ends_.empty() && ends_.front().records <= uploader.completed_records(); ends_.pop_front()) {
        if (!ends_.front().offset.empty()) offset_ = ends_.front().offset;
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
        ends_.push_back({records, pages.offset()});
        mark_.move(settled_offset(uploader));
        progress_.show(uploader.points(), expected);
    }
}

Status CollectionCopy::copy_aliases() {
    QD_ASSIGN(const auto answer, source_.get(collection_path(name_) + "/aliases"));
    std::vector<std::string> actions;
    for (const auto& alias : answer["result"]["aliases"].items()) {
        const auto made = JsonObjectBuilder()
                              .add("collection_name", copy_)
                              .add("alias_name", alias["alias_name"].text())
                              .done();
        actions.push_back(JsonObjectBuilder().add_json("create_alias", made).done());
    }
    if (actions.empty()) return {};
    QD_TRY(target_.post("/collections/aliases",
                        JsonObjectBuilder().add_json("actions", json_array(actions)).done()));
    return {};
}

Result<std::uint64_t> CollectionCopy::run() {
    QD_TRY(prepare());
    if (mark_.position() == kWhole) return count_points(target_, copy_);
    QD_ASSIGN(const auto expected, count_points(source_, name_));
    Uploader uploader(target_.address(), copy_, options_.connections,
                      [&](std::uint64_t, const Error& why) {
                          note(fmt::format("{}: a point is refused: {}", name_, why.message));
                          return false;
                      });
    const auto sent = transfer(uploader, expected);
    const auto written = uploader.finish();
    if (!written.ok() || !sent.ok()) {
        mark_.keep(settled_offset(uploader));
        return written.ok() ? sent.error() : written.error();
    }
    if (options_.aliases) QD_TRY(copy_aliases());
    QD_ASSIGN(const auto there, count_points(source_, name_));
    QD_ASSIGN(const auto here, count_points(target_, copy_));
    if (there == here && options_.all) {
        mark_.keep(std::string(kWhole));
    } else {
        mark_.remove();
    }
    if (there == here) return here;
    return Error{ErrorCode::kInternal,
                 fmt::format("{} has {}, and its copy {}: was it written to meanwhile? Delete the "
                             "copy and copy again while nobody writes",
                             name_, pluralize(there, "point"), format_count(here))};
}

}  // namespace

Result<int> copy_collections(const Context& context, const CopyOptions& asked) {
    auto names = asked.collections;
    auto options = asked;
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
        return Error{ErrorCode::kBadInput, "--as names the copy of one collection"};
    std::vector<std::string> copied;
    for (const auto& name : names) {
        const auto begun = std::chrono::steady_clock::now();
        QD_ASSIGN(const auto points, CollectionCopy(context, options, name).run());
        const std::chrono::duration<double> time = std::chrono::steady_clock::now() - begun;
        copied.push_back(JsonObjectBuilder().add("name", name).add("points", points).done());
        if (context.json) continue;
        print(fmt::format("{}: {} in {}, as many as there\n", sanitize(name), pluralize(points, "point"),
                          format_duration(time)));
    }
    // Until then the same command would have gone on with the next one.
    for (const auto& name : names)
        CollectionCopy(context, options, name).forget();
    if (context.json) print(JsonObjectBuilder().add_json("copied", json_array(copied)).done() + "\n");
    return kDone;
}

}  // namespace qdrantd::cli
