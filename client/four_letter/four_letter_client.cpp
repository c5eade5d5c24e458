#include "client/four_letter/four_letter_client.h"

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <utility>

#include "client/connection/tcp_transport.h"

namespace paddock::client {
namespace {

// `cons` takes about 300 bytes for each connection.
constexpr size_t kMaxResponseBytes = size_t{256} << 20;

class WordRequest : public std::enable_shared_from_this<WordRequest> {
 public:
  WordRequest(const boost::asio::any_io_executor& executor, const WordTarget& target, std::string word,
              std::function<void(WordResponse)> done)
      : server_(target.server),
        word_(std::move(word)),
        done_(std::move(done)),
        deadline_(executor, target.timeout),
        transport_(target.transport ? target.transport(executor) : make_tcp_transport(executor)) {}

  void start() {
    // This handler owns the request. The transport is closed before the handler can be released.
    deadline_.async_wait([self = shared_from_this()](const boost::system::error_code&) {
      self->response_.timed_out = true;
      self->finish("no answer in time");
    });
    open();
  }

 private:
  void open() {
    transport_->open(server_,
                     {[this] { transport_->send(word_); }, [this](std::string_view bytes) { receive(bytes); },
                      [] {}, [this](std::string_view reason) { closed(reason); }});
  }

  void receive(std::string_view bytes) {
    response_.text += bytes;
    if (response_.text.size() > kMaxResponseBytes) finish("the response is too long");
  }

  void closed(std::string_view reason) {
    // A session would try its next server now. This request has no other, and the name lookup continues.
    if (reason == kNameLookupPending) {
      transport_->close();
      return open();
    }
    if (response_.text.find("is not executed because it is not in the whitelist") != std::string::npos)
      return finish(fmt::format("does not allow '{}' (4lw.commands.whitelist)", word_));
    finish(response_.text.empty() ? reason : "");
  }

  void finish(std::string_view error) {
    const auto done = std::exchange(done_, nullptr);
    if (!done) return;
    response_.error = error;
    transport_->close();
    deadline_.cancel();
    const auto took = std::chrono::steady_clock::now() - began_;
    response_.took_us = std::chrono::duration_cast<std::chrono::microseconds>(took).count();
    done(std::move(response_));
  }

  const HostPort server_;
  const std::string word_;
  std::function<void(WordResponse)> done_;
  boost::asio::steady_timer deadline_;
  const std::shared_ptr<Transport> transport_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  WordResponse response_;
};

// A transport gives its reason only as text. A connection that is merely closed proves nothing, because a
// proxy does that for a server that is down.
bool is_rejection(std::string_view error) {
  const auto has = [error](std::string_view word) { return error.find(word) != std::string_view::npos; };
  return has("certificate") || has("SSL routines") || has("4lw.commands.whitelist");
}

reports::ServerReport report_of(const HostPort& server, const WordResponse& response) {
  reports::ServerReport report;
  if (response.error.empty()) {
    report = reports::parse_srvr("", response.text);
  } else {
    report.error = response.error;
    report.timed_out = response.timed_out;
    report.is_listening = is_rejection(response.error);
  }
  report.server = to_string(server);
  report.response_ms = static_cast<double>(response.took_us) / 1000;
  return report;
}

}  // namespace

void send_word(const boost::asio::any_io_executor& executor, const WordTarget& target, std::string word,
               std::function<void(WordResponse)> done) {
  std::make_shared<WordRequest>(executor, target, std::move(word), std::move(done))->start();
}

void fetch_report(const boost::asio::any_io_executor& executor, const WordTarget& target,
                  std::function<void(reports::ServerReport)> done) {
  send_word(executor, target, "srvr", [executor, target, done = std::move(done)](const WordResponse& basic) {
    const reports::ServerReport report = report_of(target.server, basic);
    // A server that does not serve does not report its version.
    if (!report.responded || (report.is_serving() && !report.is_paddock())) return done(report);
    send_word(executor, target, std::string(reports::kMoreOfSrvr),
              [target, report, done](const WordResponse& more) {
                if (more.error.empty()) return done(report_of(target.server, more));
                reports::ServerReport partial = report;
                if (partial.is_serving()) partial.port_error = more.error;
                done(std::move(partial));
              });
  });
}

}  // namespace paddock::client
