// SPDX-License-Identifier: Apache-2.0
#include "cluster/usage/usage_tracker.hpp"

#include <algorithm>
#include <atomic>

#include <qdrantd/meta/restore.hpp>

namespace qdrantd::cluster {

namespace {

/// In the order of HardwareUsage.
auto numbers_of(auto& usage) {
    return std::array{&usage.cpu,
                      &usage.payload_io_read,
                      &usage.payload_io_write,
                      &usage.payload_index_io_read,
                      &usage.payload_index_io_write,
                      &usage.vector_io_read,
                      &usage.vector_io_write};
}

bool is_slower(const SlowRequest& a, const SlowRequest& b) { return a.took > b.took; }

}  // namespace

class UsageTracker::CollectionObserver final : public collection::UsageObserver {
  public:
    CollectionObserver(std::string collection, Duration slow_query, const Clock& clock)
        : collection_(std::move(collection)), slow_query_(slow_query), clock_(clock) {}

    [[nodiscard]] const std::string& collection() const { return collection_; }

    void add(const model::HardwareUsage& usage) override {
        const auto numbers = numbers_of(usage);
        for (std::size_t i = 0; i < numbers.size(); ++i) {
            if (*numbers[i] > 0) sums_[i].fetch_add(*numbers[i], std::memory_order_relaxed);
        }
    }
    [[nodiscard]] Duration slow_threshold() const override { return std::min(kSlowThreshold, slow_query_); }
    void slow(collection::SlowOperation work) override {
        const auto now = clock_.wall_micros();
        if (work.took >= slow_query_) note_fields(work.missing, now);
        if (work.took >= kSlowThreshold) note_request(std::move(work), now);
    }
    void set_indexes(const model::FieldSchemas& fields) override {
        const auto known = fields_.lock();
        std::erase_if(*known, [&](const auto& one) { return fields.contains(one.first); });
    }

    [[nodiscard]] model::HardwareUsage usage() const {
        model::HardwareUsage usage;
        const auto numbers = numbers_of(usage);
        for (std::size_t i = 0; i < numbers.size(); ++i)
            *numbers[i] = sums_[i].load(std::memory_order_relaxed);
        return usage;
    }
    void add_slow(std::vector<SlowRequest>& out) const {
        const auto known = requests_.read();
        for (const auto& [name, requests] : *known)
            out.insert(out.end(), requests.begin(), requests.end());
    }
    void add_fields(std::vector<UnindexedField>& out) const {
        const auto known = fields_.read();
        for (const auto& [path, field] : *known)
            out.push_back(field);
    }
    void forget_fields() { fields_.lock()->clear(); }

  private:
    void note_fields(const std::vector<model::MissingIndex>& missing, std::int64_t now) {
        const auto known = fields_.lock();
        for (const auto& one : missing) {
            if (known->size() < kUnindexedFieldsMax || known->contains(one.field))
                (*known)[one.field] = {collection_, one.field, one.choices, now};
        }
    }

    void note_request(collection::SlowOperation work, std::int64_t now) {
        const auto known = requests_.lock();
        auto& requests = (*known)[std::string(work.name)];
        const auto same =
            std::find_if(requests.begin(), requests.end(),
                         [&](const SlowRequest& request) { return request.body == work.body; });
        if (same != requests.end()) {
            ++same->count;
            if (work.took <= same->took) return;
            same->took = work.took;
            same->at = now;
        } else {
            requests.push_back(
                {collection_, std::string(work.name), std::move(work.body), work.took, now});
        }
        std::sort(requests.begin(), requests.end(), is_slower);
        if (requests.size() > kSlowRequestsMax) requests.pop_back();
    }

    const std::string collection_;
    const Duration slow_query_;
    const Clock& clock_;
    std::array<std::atomic<std::uint64_t>, 7> sums_{};
    Guarded<std::map<std::string, std::vector<SlowRequest>>> requests_;  // by name, slowest first
    Guarded<std::map<model::JsonPath, UnindexedField>> fields_;
};

std::shared_ptr<collection::UsageObserver> UsageTracker::watch(const std::string& collection) {
    auto watch =
        std::make_shared<CollectionObserver>(std::string(meta::published_name(collection)), slow_query_, clock_);
    const auto known = observers_.lock();
    std::erase_if(*known, [](const auto& one) { return one.second.expired(); });
    (*known)[collection] = watch;
    return watch;
}

std::vector<std::shared_ptr<UsageTracker::CollectionObserver>> UsageTracker::observers() const {
    std::vector<std::shared_ptr<CollectionObserver>> observers;
    const auto known = observers_.read();
    for (const auto& [name, weak] : *known) {
        if (auto watch = weak.lock()) observers.push_back(std::move(watch));
    }
    return observers;
}

std::map<std::string, model::HardwareUsage> UsageTracker::usage() const {
    std::map<std::string, model::HardwareUsage> usage;
    for (const auto& watch : observers())
        usage.emplace(watch->collection(), watch->usage());
    return usage;
}

std::vector<SlowRequest> UsageTracker::slow_requests() const {
    std::vector<SlowRequest> requests;
    for (const auto& watch : observers())
        watch->add_slow(requests);
    std::sort(requests.begin(), requests.end(), is_slower);
    // As many of each kind as one collection may have.
    std::map<std::string, std::size_t> kept;
    std::erase_if(requests, [&](const auto& request) { return ++kept[request.name] > kSlowRequestsMax; });
    return requests;
}

std::vector<UnindexedField> UsageTracker::unindexed_fields() const {
    std::vector<UnindexedField> fields;
    for (const auto& watch : observers())
        watch->add_fields(fields);
    return fields;
}

void UsageTracker::clear_unindexed_fields() {
    for (const auto& watch : observers())
        watch->forget_fields();
}

}  // namespace qdrantd::cluster
