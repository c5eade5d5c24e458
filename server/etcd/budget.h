// Budget: how much of a long job may be done before the event loop serves other clients again. One unit is
// about 50 ns: a visit of one key, or a copy of 256 bytes.
#pragma once

#include <cstddef>
#include <cstdint>

namespace paddock::etcd {

class Budget {
 public:
  explicit Budget(int64_t units) : left_(units) {}
  static Budget unlimited() { return Budget(INT64_MAX); }

  bool is_spent() const { return left_ <= 0; }
  int64_t left() const { return left_; }
  void spend(int64_t units = 1) { left_ -= units; }
  void spend_bytes(size_t bytes) { left_ -= static_cast<int64_t>(bytes >> 8); }

 private:
  int64_t left_;
};

}  // namespace paddock::etcd
