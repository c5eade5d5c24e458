#include "server/etcd/range_reader.h"

#include <algorithm>
#include <optional>

#include "protocol/etcd/codec.h"
#include "server/etcd/fields.h"

namespace paddock::etcd {
namespace {

constexpr int64_t kUnitsPerHeapStep = 6;

// 0 is no bound.
bool is_between(int64_t revision, int64_t low, int64_t high) {
  return (low == 0 || revision >= low) && (high == 0 || revision <= high);
}

}  // namespace

RangeReader::RangeReader(const RangeRequest& request, Position at, uint32_t field)
    : request_(request), at_(at), field_(field), phase_(request.count_only ? Phase::count : Phase::select) {}

bool RangeReader::passes_filters(const Version& version) const {
  if (!is_between(revision_of(version.begin), request_.min_mod_revision, request_.max_mod_revision))
    return false;
  return (request_.min_create_revision == 0 && request_.max_create_revision == 0) ||
         is_between(version.decoded().create_revision, request_.min_create_revision,
                    request_.max_create_revision);
}

bool RangeReader::precedes(const Entry& a, const Entry& b) const {
  const auto value_of = [this](const Entry& entry) {
    return encoded_of(entry).substr(static_cast<size_t>(entry.rank >> 32), static_cast<uint32_t>(entry.rank));
  };
  const auto order =
      request_.sort_target == SortTarget::value ? value_of(a) <=> value_of(b) : a.rank <=> b.rank;
  if (std::is_eq(order)) return a.ordinal < b.ordinal;
  return std::is_lt(order) != (request_.sort_order == SortOrder::descend);
}

KeyValue RangeReader::without_value(std::string_view encoded) const {
  KeyValue kv = Version{.data = encoded.data(), .size = static_cast<uint32_t>(encoded.size())}.decoded();
  kv.value = {};
  // etcd 3.7 answers such a request from its index, which has no leases.
  if (request_.sort_target != SortTarget::value) kv.lease = 0;
  return kv;
}

size_t RangeReader::size_of(std::string_view encoded) const {
  return field_size(request_.keys_only ? encoded_size(without_value(encoded)) : encoded.size());
}

void RangeReader::append(std::string& out, std::string_view encoded) const {
  if (!request_.keys_only) return append_field(out, field_, encoded);
  const KeyValue kv = without_value(encoded);
  append_field_head(out, field_, encoded_size(kv));
  encode(kv, out);
}

// Returns true when the KeyValue is complete. Requires: `max_bytes` is not 0.
bool RangeReader::append_part(std::string& out, std::string_view encoded, size_t max_bytes) {
  if (cut_bytes_ == 0 && (encoded.size() <= max_bytes || request_.keys_only)) {
    append(out, encoded);
    return true;
  }
  if (cut_bytes_ == 0) {
    append_field_head(out, field_, encoded.size());
    cut_bytes_ = encoded.size();
  }
  const std::string_view part = encoded.substr(encoded.size() - cut_bytes_, max_bytes);
  out += part;
  cut_bytes_ -= part.size();
  return cut_bytes_ == 0;
}

KeyRange RangeReader::rest(bool descending) const {
  if (resume_.empty()) return {request_.key, request_.range_end};
  return descending ? KeyRange{request_.key, resume_} : KeyRange{resume_, request_.range_end};
}

// Goes on with the current pass. If `visit` returns false, the pass stops before that version.
template <class Visit>
bool RangeReader::scan(const Index& index, Budget& budget, Visit visit) {
  const bool descending =
      request_.sort_order == SortOrder::descend && !is_sorted() && !request_.range_end.empty();
  std::string_view next;
  const bool is_complete = index.keys().for_each(rest(descending), at_, descending, [&](const Key& key) {
    if (!budget.is_spent()) {
      budget.spend(request_.keys_only ? 3 : 1);
      const Version* version = key.at(at_);
      if (version == nullptr || visit(key, *version)) return true;
    }
    next = key.name();
    return false;
  });
  if (is_complete) return true;
  resume_ = next;
  if (descending) resume_.push_back('\0');  // the end of a range is exclusive
  return false;
}

void RangeReader::enter(Phase phase) {
  phase_ = phase;
  resume_.clear();
}

bool RangeReader::measure(const Index& index, Budget& budget) {
  if (phase_ == Phase::select) select(index, budget);
  if (phase_ == Phase::count) {
    const std::optional<std::string_view> next = index.keys().count(rest(false), at_, budget, count_);
    if (next) {
      resume_ = *next;
    } else {
      enter(Phase::measured);
    }
  }
  if (phase_ == Phase::sort) sort(budget);
  return phase_ == Phase::measured;
}

void RangeReader::select(const Index& index, Budget& budget) {
  const bool is_complete = scan(index, budget, [&](const Key& key, const Version& version) {
    ++count_;
    if (!passes_filters(version)) return true;
    if (is_sorted()) {
      budget.spend(kUnitsPerHeapStep);
      if (request_.sort_target == SortTarget::value) budget.spend_bytes(version.encoded().size());
      add_entry(key, version);
      return true;
    }
    has_more_ = request_.limit > 0 && selected_ == request_.limit;
    if (has_more_) return false;
    ++selected_;
    size_ += size_of(version.encoded());
    return true;
  });
  if (is_complete) {
    unsorted_ = entries_.size();
    enter(Phase::sort);
  } else if (has_more_ && !is_sorted()) {
    count_ = 0;
    enter(Phase::count);
  }
}

void RangeReader::add_entry(const Key& key, const Version& version) {
  const KeyValue kv = version.decoded();
  int64_t rank = kv.mod_revision;
  if (request_.sort_target == SortTarget::version) rank = kv.version;
  if (request_.sort_target == SortTarget::create) rank = kv.create_revision;
  if (request_.sort_target == SortTarget::value) {
    rank =
        kv.value.empty() ? 0 : (kv.value.data() - version.data) << 32 | static_cast<int64_t>(kv.value.size());
  }
  const auto order = [this](const Entry& a, const Entry& b) { return precedes(a, b); };
  entries_.push_back({rank, &key, static_cast<uint32_t>(count_)});
  std::push_heap(entries_.begin(), entries_.end(), order);
  if (request_.limit <= 0 || selected_ < request_.limit) {
    ++selected_;
    return;
  }
  std::pop_heap(entries_.begin(), entries_.end(), order);
  entries_.pop_back();
  has_more_ = true;
}

// Heapsort, because it can stop after any step.
void RangeReader::sort(Budget& budget) {
  const auto order = [this](const Entry& a, const Entry& b) { return precedes(a, b); };
  for (; unsorted_ > 0; budget.spend(kUnitsPerHeapStep)) {
    if (budget.is_spent()) return;
    if (request_.sort_target == SortTarget::value) budget.spend_bytes(encoded_of(entries_.front()).size());
    std::pop_heap(entries_.begin(), entries_.begin() + static_cast<ptrdiff_t>(unsorted_), order);
    size_ += size_of(encoded_of(entries_[--unsorted_]));
  }
  enter(Phase::measured);
}

bool RangeReader::write(const Index& index, std::string& out, size_t limit, Budget& budget, bool cuts) {
  const auto write_one = [&](std::string_view encoded) {
    const size_t before = out.size();
    const bool is_complete = append_part(out, encoded, cuts ? limit - before : SIZE_MAX);
    budget.spend_bytes(out.size() - before);
    if (is_complete) ++written_;
    return is_complete;
  };
  if (is_sorted()) {
    for (; written_ < selected_ && out.size() < limit && !budget.is_spent(); budget.spend()) {
      write_one(encoded_of(entries_[static_cast<size_t>(written_)]));
    }
  } else if (written_ < selected_) {
    scan(index, budget, [&](const Key&, const Version& version) {
      if (written_ == selected_ || out.size() >= limit) return false;
      return !passes_filters(version) || write_one(version.encoded());
    });
  }
  return written_ == selected_;
}

}  // namespace paddock::etcd
