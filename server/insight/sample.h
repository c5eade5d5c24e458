// Sample: one request, or one watch event, that was picked to stand for many.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "protocol/base/time.h"

namespace paddock::insight {

// Shared by all that one connection asks for.
struct Requester {
  std::string address;
  std::string user;  // "digest:alice"; empty: it has proved nothing
};

enum class Kind : uint8_t { read, write, event };

struct Sample {
  Instant at;
  double weight = 1;  // for so many it stands
  Kind kind = Kind::read;
  std::string path;  // up to kMostPathBytes of it; empty: it has none
  std::shared_ptr<const Requester> client;
  int64_t bytes = 0;
  int64_t waited_us = 0;  // from the request to its answer
};

}  // namespace paddock::insight
