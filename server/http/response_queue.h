// ResponseQueue bounds the memory of the large responses that an HttpServer is building or sending. Only a
// handler knows the size of a response, so the queue remembers the last size for each target. A request
// claims that size before its response is built, and waits if it does not fit. Short responses never wait.
//
// Owner: HttpServer. Threads: the server's, except for set_max_bytes().
//
// Invariants
// 1. Claims above 1 MiB are granted in order. Smaller ones, such as metrics, pass them within a margin.
// 2. Below half of the bound, a claim of any size fits.
// 3. A body counts once, however many clients get it.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace paddock::http {

class ResponseQueue {
 public:
  // It must be released before it is destroyed.
  struct Claim {
    size_t bytes = 0;
    std::weak_ptr<const std::string> body{};  // if it is known; it is free while another client gets it
    std::function<void()> on_granted{};       // set while it waits; it must not call the queue
    bool is_granted = false;
  };

  // For all queues of the process.
  static void set_max_bytes(size_t bytes);

  // 0 if the last response was short, or is not known.
  size_t expected_bytes(std::string_view target) const;
  void remember(std::string_view target, size_t bytes);

  // Grants the claim if it need not wait.
  bool try_grant(Claim& claim);
  void wait(Claim& claim, std::function<void()> on_granted);
  // Accepts any claim.
  void release(Claim& claim);
  // Grants the claims that fit now. Call it regularly, because the bound changes.
  void admit();
  bool has_waiting() const { return !waiting_.empty(); }

  void begin_sending(const std::string& body);
  void end_sending(const std::string& body);
  size_t used_bytes() const { return used_bytes_; }

 private:
  bool grant_if_fits(Claim& claim, bool is_first);
  void add(size_t bytes);
  void subtract(size_t bytes);

  size_t used_bytes_ = 0;     // of granted claims, and of bodies that are being sent
  size_t passing_bytes_ = 0;  // the part of it in those of up to 1 MiB
  std::map<const std::string*, size_t> readers_;
  std::vector<Claim*> waiting_;
  std::unordered_map<size_t, size_t> sizes_;  // by the hash of the target
};

}  // namespace paddock::http
