#include "tests/support/names/names.h"

#include <dlfcn.h>
#include <netdb.h>

#include <condition_variable>
#include <map>
#include <mutex>
#include <string_view>

namespace paddock::tests {
namespace {

struct NameServers {
  std::mutex mutex;
  std::condition_variable changed;
  bool silent = false;
  bool knows_all = false;
  std::map<std::string, int> asked;
  std::map<std::string, std::string> addresses;
};

// Never destroyed: who hangs may do so when the program ends.
NameServers& name_servers() {
  static NameServers& all = *new NameServers;
  return all;
}

// Empty: nobody knows the name.
std::string wait_for_answer(const std::string& host) {
  NameServers& all = name_servers();
  std::unique_lock lock(all.mutex);
  ++all.asked[host];
  if (host.ends_with(".good")) return "127.0.0.1";
  all.changed.wait(lock, [&] { return !all.silent; });
  if (host.ends_with(".moving")) return all.addresses[host];
  return all.knows_all ? "127.0.0.1" : "";
}

void set(bool silent, bool knows_all) {
  NameServers& all = name_servers();
  const std::lock_guard lock(all.mutex);
  all.silent = silent;
  all.knows_all = knows_all;
  all.changed.notify_all();
}

}  // namespace

Silence::Silence() {
  set(true, false);
}
Silence::~Silence() {
  set(false, false);
}
void Silence::end_with_answers() {
  set(false, true);
}

void set_address(const std::string& host, const std::string& address) {
  NameServers& all = name_servers();
  const std::lock_guard lock(all.mutex);
  all.addresses[host] = address;
}

int times_asked(const std::string& host) {
  NameServers& all = name_servers();
  const std::lock_guard lock(all.mutex);
  return all.asked[host];
}

}  // namespace paddock::tests

extern "C" int getaddrinfo(const char* host, const char* service, const addrinfo* hints, addrinfo** found) {
  using Function = int (*)(const char*, const char*, const addrinfo*, addrinfo**);
  static const auto real = reinterpret_cast<Function>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  const std::string name = host == nullptr ? "" : host;
  if (!name.ends_with(".good") && !name.ends_with(".dead") && !name.ends_with(".moving"))
    return real(host, service, hints, found);
  const std::string address = paddock::tests::wait_for_answer(name);
  return address.empty() ? EAI_AGAIN : real(address.c_str(), service, hints, found);
}
