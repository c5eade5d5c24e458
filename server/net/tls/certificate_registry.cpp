#include "server/net/tls/certificate_registry.h"

#include <algorithm>
#include <ctime>
#include <map>
#include <mutex>
#include <string>
#include <utility>

namespace paddock::net {
namespace {

struct RegisteredCertificates {
  std::vector<CertificateEnd> ends;
  int64_t measured_at = 0;  // Unix time, by which certificates expire
  bool is_reload_requested = false;
};
using CertificateEntries = std::map<std::weak_ptr<const void>, RegisteredCertificates, std::owner_less<>>;

struct CertificateRegistry {
  std::mutex mutex;
  CertificateEntries entries;
};

CertificateRegistry& certificate_registry() {
  static CertificateRegistry registry;
  return registry;
}

template <class Use>
auto with_certificate_entries(Use use) {
  CertificateRegistry& registry = certificate_registry();
  const std::lock_guard lock(registry.mutex);
  std::erase_if(registry.entries, [](const auto& entry) { return entry.first.expired(); });
  return use(registry.entries);
}

}  // namespace

std::vector<CertificateEnd> loaded_certificates() {
  // Two ports may use one store, and reload it at different times. The older certificate counts.
  std::map<std::pair<std::string, std::string>, CertificateEnd> oldest;
  const int64_t now = std::time(nullptr);
  with_certificate_entries([&](const CertificateEntries& entries) {
    for (const auto& [owner, entry] : entries) {
      for (CertificateEnd end : entry.ends) {
        end.seconds -= now - entry.measured_at;
        CertificateEnd& known = oldest.try_emplace({end.setting, end.subject}, end).first->second;
        if (end.seconds < known.seconds) known = std::move(end);
      }
    }
  });
  std::vector<CertificateEnd> all;
  all.reserve(oldest.size());
  for (auto& [name, end] : oldest) all.push_back(std::move(end));
  return all;
}

void request_certificate_reload() {
  with_certificate_entries([](CertificateEntries& entries) {
    for (auto& [owner, entry] : entries) entry.is_reload_requested = true;
  });
}

void register_certificates(const std::weak_ptr<const void>& owner, std::vector<CertificateEnd> ends) {
  with_certificate_entries([&](CertificateEntries& entries) {
    RegisteredCertificates& entry = entries[owner];
    entry.ends = std::move(ends);
    entry.measured_at = std::time(nullptr);
  });
}

bool take_reload_request(const std::weak_ptr<const void>& owner) {
  return with_certificate_entries([&](CertificateEntries& entries) {
    const auto found = entries.find(owner);
    return found != entries.end() && std::exchange(found->second.is_reload_requested, false);
  });
}

}  // namespace paddock::net
