// SPDX-License-Identifier: Apache-2.0
// Keeps the payload indexes of a shard's segment as they are wanted: drops what is not, builds what
// is missing on the background pool, one at a time. A later set_desired() supersedes an earlier one, so
// the order of changes is that of the calls, and a building that nobody wants any more ends soon.
// How to use: make with what is wanted at first, opened() with what the segment was opened with,
// set_desired() for each change, stop() once the background has stopped. Thread safety: all methods.
// Ownership: borrows what Options names. Errors: a failed building is remembered and not tried
// again until somebody waits for it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>

#include "shard/task_group.hpp"
#include "shard/shard_data.hpp"

namespace qdrantd::shard {

class FieldIndexBuilder {
  public:
    using Fields = std::map<model::JsonPath, model::FieldSchema>;
    struct Options {
        TaskGroup* background = nullptr;
        std::function<std::shared_ptr<ShardData>()> data;  // null while the shard is failed
    };
    FieldIndexBuilder(Options options, Fields wanted)
        : options_(std::move(options)), wanted_(std::move(wanted)) {}

    /// The shard has data again, with all of `fields` indexed.
    void opened(const Fields& fields);
    void set_desired(Fields fields);
    /// Replies once `path` is indexed as `schema`, or is not wanted so any more; with the error of
    /// its building. A building that failed before is tried again.
    void when_built(const model::JsonPath& path, const model::FieldSchema& schema,
                    Reply<OpSeq> reply);
    /// Why wanted indexes are missing.
    [[nodiscard]] std::map<model::JsonPath, std::string> failures() const;
    /// Nothing is being built or dropped, and nobody waits for it.
    [[nodiscard]] bool idle() const;
    /// Answers all who wait. REQUIRES: the background has stopped.
    void stop();

  private:
    struct Built {
        model::FieldSchema schema;
        std::optional<Error> failure;
    };
    struct Waiting {
        model::JsonPath path;
        model::FieldSchema schema;
        Reply<OpSeq> reply;
    };
    /// Builds `path`, or drops it where there is no schema.
    struct Step {
        model::JsonPath path;
        std::optional<model::FieldSchema> schema;
    };
    using Responses = std::vector<std::pair<Reply<OpSeq>, Result<OpSeq>>>;

    /// Starts the worker where there is work and nobody at it. Takes the held lock.
    void work_if_needed(std::unique_lock<std::mutex> lock);
    void start_worker();
    void work();
    [[nodiscard]] std::optional<Step> next_step() const;
    [[nodiscard]] bool wanted(const model::JsonPath& path, const model::FieldSchema& schema) const;
    Status build(ShardData& data, const Step& step);
    Responses take_completed();
    static void send_responses(Responses answers);

    const Options options_;
    mutable std::mutex mutex_;
    Fields wanted_;
    std::map<model::JsonPath, Built> built_;
    std::vector<Waiting> waiting_;
    OpSeq applied_;
    bool working_ = false;
    bool stopped_ = false;
};

}  // namespace qdrantd::shard
