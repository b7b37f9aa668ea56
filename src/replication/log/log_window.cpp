// SPDX-License-Identifier: Apache-2.0
#include "replication/log/log_window.hpp"

#include <algorithm>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::replication {

LogWindow::LogWindow(OpSeq first, LogPosition last, EpochHistory history)
    : first_(first),
      last_(last),
      history_(std::move(history)),
      durable_(last.seq),
      disk_last_(last.seq) {}

void LogWindow::append(Entry entry) {
    QD_ASSERT(entry.position.seq == next(last_.seq));
    QD_ASSERT(entry.position.epoch >= last_.epoch);
    history_.add(entry.position);
    last_ = entry.position;
    ids_.add(entry.id, entry.position.seq);
    memory_bytes_ += entry_bytes(entry);
    memory_.push_back(std::move(entry));
}

void LogWindow::truncate_after(OpSeq seq) {
    QD_ASSERT(seq <= last_.seq);
    if (seq == last_.seq) return;
    while (!memory_.empty() && memory_.back().position.seq > seq) {
        ids_.remove(memory_.back().id, memory_.back().position.seq);
        memory_bytes_ -= entry_bytes(memory_.back());
        memory_.pop_back();
    }
    history_.truncate_after(seq);
    const auto epoch = history_.epoch_at(seq);
    QD_ASSERT(epoch.has_value());
    last_ = {*epoch, seq};
    durable_ = std::min(durable_, seq);
    if (outstanding_) outstanding_->valid = std::min(outstanding_->valid, seq);
    if (seq < std::max(disk_last_, outstanding_ ? outstanding_->last : OpSeq(0)))
        pending_truncation_ = pending_truncation_ ? std::min(*pending_truncation_, seq) : seq;
}

void LogWindow::reset(LogPosition last, EpochHistory history) {
    QD_ASSERT(!outstanding_);
    *this = LogWindow(next(last.seq), last, std::move(history));
}

void LogWindow::release(OpSeq applied) {
    const auto through = std::min(applied, durable_);
    while (!memory_.empty() && memory_.front().position.seq <= through) {
        ids_.remove(memory_.front().id, memory_.front().position.seq);
        memory_bytes_ -= entry_bytes(memory_.front());
        memory_.pop_front();
    }
}

bool LogWindow::needs_write() const {
    return !outstanding_ && (pending_truncation_.has_value() || durable_ < last_.seq);
}

Write LogWindow::take_write() {
    QD_ASSERT(!outstanding_);
    Write write;
    write.truncate_after = pending_truncation_;
    QD_ASSERT(memory_first() <= next(durable_) || durable_ == last_.seq);
    for (auto seq = next(durable_); seq <= last_.seq; seq = next(seq))
        write.entries.push_back(*find(seq));
    outstanding_ = InflightWrite{pending_truncation_, last_.seq, last_.seq};
    pending_truncation_.reset();
    return write;
}

void LogWindow::written() {
    QD_ASSERT(outstanding_);
    disk_last_ = outstanding_->last;
    durable_ = outstanding_->valid;
    outstanding_.reset();
}

void LogWindow::on_write_failed() {
    QD_ASSERT(outstanding_);
    if (outstanding_->truncate_after)
        pending_truncation_ = pending_truncation_
                                  ? std::min(*pending_truncation_, *outstanding_->truncate_after)
                                  : *outstanding_->truncate_after;
    if (pending_truncation_ && *pending_truncation_ >= disk_last_) pending_truncation_.reset();
    outstanding_.reset();
}

bool LogWindow::holds(LogPosition position) const {
    return position.seq <= last_.seq && history_.epoch_at(position.seq) == position.epoch;
}

OpSeq LogWindow::memory_first() const {
    return memory_.empty() ? next(last_.seq) : memory_.front().position.seq;
}

const Entry* LogWindow::find(OpSeq seq) const {
    if (seq < memory_first() || seq > last_.seq) return nullptr;
    return &memory_[static_cast<std::size_t>(seq.value - memory_first().value)];
}

std::vector<Entry> LogWindow::copy(OpSeq low, OpSeq high, std::size_t bytes_max,
                                   std::size_t entries_max) const {
    std::vector<Entry> entries;
    std::size_t bytes = 0;
    for (auto seq = low; seq <= high && entries.size() < entries_max; seq = next(seq)) {
        const auto* entry = find(seq);
        QD_ASSERT(entry != nullptr);
        bytes += entry_bytes(*entry);
        if (bytes > bytes_max && !entries.empty()) break;
        entries.push_back(*entry);
    }
    return entries;
}

void LogWindow::add_to(StateHash& hash) const {
    hash.add(first_.value);
    hash.add(last_.seq.value);
    hash.add(durable_.value);
    hash.add(disk_last_.value);
    hash.add(pending_truncation_ ? pending_truncation_->value + 1 : 0);
    hash.add(outstanding_ ? outstanding_->last.value + 1 : 0);
    hash.add(outstanding_ ? outstanding_->valid.value + 1 : 0);
    for (const auto& start : history_.starts()) {
        hash.add(start.epoch.value);
        hash.add(start.first.value);
    }
    for (const auto& entry : memory_) {
        hash.add(entry.position.seq.value);
        hash.add(entry.id.origin);
        hash.add(entry.id.counter);
        if (entry.mutation) hash.add(*entry.mutation);
    }
}

}  // namespace qdrantd::replication
