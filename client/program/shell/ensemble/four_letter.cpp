#include "client/program/shell/ensemble/four_letter.h"

#include <boost/asio/io_context.hpp>

#include "client/four_letter/four_letter_client.h"

namespace paddock::client::shell {

std::vector<Result<WordReply>> ask_servers(const std::vector<HostPort>& addresses, const std::string& word,
                                           const MakeTransport& transport, int64_t timeout_ms) {
  boost::asio::io_context io;
  std::vector<Result<WordReply>> results(addresses.size(), WordReply{});
  size_t pending = addresses.size();
  for (size_t i = 0; i < addresses.size(); ++i) {
    const WordTarget target{addresses[i], std::chrono::milliseconds(timeout_ms), transport};
    send_word(io.get_executor(), target, word, [&, i](WordResponse response) {
      if (response.error.empty()) {
        results[i] = WordReply{std::move(response.text)};
      } else {
        results[i] = make_fault("{}: {}", to_string(addresses[i]), response.error);
      }
      if (--pending == 0) io.stop();
    });
  }
  io.run();
  return results;
}

std::vector<reports::ServerReport> fetch_reports(const std::vector<HostPort>& addresses,
                                                 const MakeTransport& transport, int64_t timeout_ms) {
  boost::asio::io_context io;
  std::vector<reports::ServerReport> results(addresses.size());
  size_t pending = addresses.size();
  for (size_t i = 0; i < addresses.size(); ++i) {
    const WordTarget target{addresses[i], std::chrono::milliseconds(timeout_ms), transport};
    fetch_report(io.get_executor(), target, [&, i](reports::ServerReport report) {
      results[i] = std::move(report);
      if (--pending == 0) io.stop();
    });
  }
  io.run();
  return results;
}

}  // namespace paddock::client::shell
