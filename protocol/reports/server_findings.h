// ServerFindings: adds the findings about one server to a list, for the files that hold the rules of
// health.h. The report and the list must outlive it.
#pragma once

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/reports/health.h"

namespace paddock::reports {

inline std::string name_without_address(int64_t id) {
  return fmt::format("server.{}", id);
}

class ServerFindings {
 public:
  ServerFindings(const ServerReport& report, size_t index, std::vector<Finding>& findings)
      : report_(report), index_(index), findings_(findings) {}

  // `predicate` continues a sentence whose subject is the server.
  void add(Condition what, Severity severity, std::string note, std::string_view predicate,
           std::string remedy) const {
    findings_.push_back({what, index_, severity, std::move(note), fmt::format("{} {}.", subject(), predicate),
                         std::move(remedy)});
  }
  void add_replicated(Condition what, Severity severity, std::string note, std::string text,
                      std::string remedy) const {
    findings_.push_back({what, index_, severity, std::move(note), std::move(text), std::move(remedy), true});
  }

 private:
  std::string subject() const {
    if (report_.server.empty()) return "This server";
    if (!report_.id || report_.mode == "standalone") return "Server " + report_.server;
    if (report_.server == name_without_address(*report_.id)) return fmt::format("Server {}", *report_.id);
    return fmt::format("Server {} ({})", *report_.id, report_.server);
  }

  const ServerReport& report_;
  const size_t index_;
  std::vector<Finding>& findings_;
};

}  // namespace paddock::reports
