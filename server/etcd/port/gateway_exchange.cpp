// The JSON gateway's encoding of a call. Each message of a stream is one HTTP chunk, because clients such as
// etcd3gw parse every chunk as a document. A chunk begins with its size, so a message that the service sends
// in parts is collected first. That happens only while nothing else waits for the client, so a client that
// does not read holds one message and one window. Limits::max_json_stream_bytes bounds their sum.
#include <fmt/format.h>

#include <optional>
#include <utility>

#include "protocol/etcd/json.h"
#include "server/etcd/port/exchange.h"

namespace paddock::etcd::port {
namespace {

class GatewayExchange final : public Exchange {
 public:
  GatewayExchange(ConnectionState& connection, uint32_t stream, const RequestHead& head, etcd::Method method,
                  http::Version version)
      : Exchange(connection, stream, head, "application/json"),
        calls_(connection.calls),
        method_(method),
        streaming_(etcd::info_of(method).streaming),
        has_message_chunks_(streaming_ != etcd::Streaming::none && version == http::Version::http11) {
    if (head.method != "POST") {
      end(etcd::GrpcCode::unimplemented, "Method Not Allowed");
    } else if (streaming_ == etcd::Streaming::both) {
      open(method_, {});
    } else if (head.content_length > max_json_bytes()) {
      end_too_large(head.content_length);
    }
  }

  ~GatewayExchange() override { calls_.json_stream_bytes -= held_bytes_; }

  bool is_stream() const override { return streaming_ != etcd::Streaming::none; }

 private:
  // Base64 takes a third more than the bytes, and JSON adds names and white space.
  size_t max_json_bytes() const { return 2 * limits().max_message_bytes; }

  void on_body(std::string_view body) override {
    while (streaming_ == etcd::Streaming::both && !has_ended()) {
      const size_t size = splitter_.scan(body);
      if (size == etcd::JsonSplitter::kIncomplete) {
        if (!splitter_.is_inside_object()) body = {};
        break;
      }
      json_ += body.substr(0, size);
      body.remove_prefix(size);
      if (auto request = take_request()) send_request(std::move(*request));
    }
    if (has_ended()) return;
    if (json_.size() + body.size() > max_json_bytes()) return end_too_large(json_.size() + body.size());
    json_ += body;
    hold_incomplete(json_.size());
  }

  void on_body_end() override {
    if (streaming_ != etcd::Streaming::both) {
      if (auto request = take_request()) open(method_, std::move(*request));
    } else if (json_.empty()) {
      half_close();
    } else {
      end(etcd::GrpcCode::invalid_argument, "unexpected EOF");
    }
  }

  // Ends the call if the request is invalid.
  std::optional<std::string> take_request() {
    auto request = etcd::request_from_json(method_, std::exchange(json_, {}));
    if (!request) {
      end(etcd::GrpcCode::invalid_argument, request.fault().message);
    } else if (request->size() > limits().max_message_bytes) {
      end_too_large(request->size());
    } else {
      return std::move(*request);
    }
    return std::nullopt;
  }

  void on_output(etcd::CallOutput&& output) override {
    const bool wrapped = streaming_ != etcd::Streaming::none;
    if (output.kind == etcd::CallOutput::Kind::message) {
      converter_.emplace(method_);
      remaining_ = output.size() + output.remaining;
      if (wrapped) text_ = "{\"result\":";
    }
    text_credit_ += output.size();
    bool valid = converter_ && output.size() <= remaining_ && converter_->convert(output.head, text_) &&
                 converter_->convert(output.shared.view(), text_);
    remaining_ -= output.size();
    if (valid && remaining_ == 0) {
      valid = converter_->finish(text_);
      converter_.reset();
      if (wrapped) text_ += "}\n";
    }
    if (!valid) return end(etcd::GrpcCode::internal, "the response cannot be converted to JSON");
    if (!text_.empty() && (remaining_ == 0 || !collects_message())) {
      has_output_ = true;
      is_inside_message_ = remaining_ > 0;
      output_.push({}, std::exchange(text_, {}), {}, std::exchange(text_credit_, 0));
    }
    update_credit();
  }

  void on_taken(size_t credit) override {
    release(credit);
    update_credit();
  }

  bool collects_message() const {
    return has_message_chunks_ && !is_inside_message_ &&
           calls_.json_stream_bytes - held_bytes_ <= limits().max_json_stream_bytes;
  }

  // The rest of a message, or of a field that the converter keeps, arrives only if its credit is returned.
  void update_credit() {
    if (output_.empty() && text_credit_ > 0) release(std::exchange(text_credit_, 0));
    if (!has_message_chunks_) return;
    calls_.json_stream_bytes -= std::exchange(held_bytes_, text_.size() + output_.size());
    calls_.json_stream_bytes += held_bytes_;
  }

  void on_end() override {
    std::string().swap(json_);
    std::string().swap(text_);
    release(std::exchange(text_credit_, 0));
    broken_ = is_inside_message_ ||
              (has_output_ && streaming_ == etcd::Streaming::none && code() != etcd::GrpcCode::ok);
    if (broken_ || code() == etcd::GrpcCode::ok) return;
    if (!has_output_) http_status_ = etcd::http_status_of(code());
    std::string message;
    etcd::append_json_string(message, error());
    const int number = static_cast<int>(code());
    // Clients of etcd 3.4 read the text of a unary error from "error".
    output_.push({},
                 streaming_ == etcd::Streaming::none
                     ? fmt::format(R"({{"error":{0},"code":{1},"message":{0}}})", message, number)
                     : fmt::format("{{\"error\":{{\"code\":{},\"message\":{}}}}}\n", number, message),
                 {}, 0);
  }

  CallState& calls_;
  const etcd::Method method_;
  const etcd::Streaming streaming_;
  const bool has_message_chunks_;
  etcd::JsonSplitter splitter_;
  std::string json_;                               // the request that is arriving
  std::optional<etcd::ResponseToJson> converter_;  // of the response that is arriving
  size_t remaining_ = 0;
  std::string text_;        // of that response; not yet in the output
  size_t text_credit_ = 0;  // not yet released
  size_t held_bytes_ = 0;   // this exchange's share of CallState::json_stream_bytes
  bool has_output_ = false;
  bool is_inside_message_ = false;  // the output ends with a part of a message
};

}  // namespace

std::unique_ptr<Exchange> start_gateway(ConnectionState& connection, uint32_t stream, const RequestHead& head,
                                        etcd::Method method, http::Version version) {
  return std::make_unique<GatewayExchange>(connection, stream, head, method, version);
}

}  // namespace paddock::etcd::port
