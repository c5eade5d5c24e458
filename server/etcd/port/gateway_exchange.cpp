// The JSON gateway's encoding of a call. Each message of a stream is one HTTP chunk, because clients such as
// etcd3gw parse every chunk as a document. A chunk begins with its size, so a message that the service sends
// in parts is collected first. That happens only while nothing else waits for the client, so a client that
// does not read holds one message and one window. Limits::max_json_stream_bytes bounds their sum.
//
// Watchers share an event, but each has its own JSON. If no memory is free for that, the event is converted
// piece by piece as the client reads, and takes several chunks.
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/etcd/json.h"
#include "server/etcd/port/exchange.h"

namespace paddock::etcd::port {
namespace {

constexpr size_t kLargeJsonRequest = 64 << 10;
constexpr size_t kJsonPieceBytes = 16 << 10;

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
    } else if (head.content_length > kLargeJsonRequest) {
      claim_memory(head.content_length);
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
    // Without Content-Length, the size is not known.
    if (json_.size() > kLargeJsonRequest && streaming_ != etcd::Streaming::both)
      claim_memory(limits().max_message_bytes);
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
    const bool is_large_event = method_ == etcd::Method::watch && output.shared.size() > kJsonPieceBytes;
    if (!unconverted_.empty() || (is_large_event && calls_.memory->refuses(calls_.json_stream_bytes))) {
      unconverted_.push_back(std::move(output));
      return convert_next_piece();
    }
    begin_output(output);
    convert(output.head, output.shared.view());
  }

  void convert_next_piece() {
    while (!unconverted_.empty() && output_.empty() && !has_ended()) {
      const etcd::CallOutput& output = unconverted_.front();
      const std::string_view piece = output.shared.view().substr(converted_bytes_, kJsonPieceBytes);
      if (converted_bytes_ == 0) begin_output(output);
      convert(converted_bytes_ == 0 ? std::string_view(output.head) : std::string_view(), piece);
      converted_bytes_ += piece.size();
      if (converted_bytes_ < output.shared.size()) continue;
      converted_bytes_ = 0;
      unconverted_.erase(unconverted_.begin());
    }
  }

  void begin_output(const etcd::CallOutput& output) {
    if (output.kind != etcd::CallOutput::Kind::message) return;
    converter_.emplace(method_);
    remaining_ = output.size() + output.remaining;
    if (is_stream()) text_ = "{\"result\":";
  }

  void convert(std::string_view head, std::string_view rest) {
    const size_t size = head.size() + rest.size();
    text_credit_ += size;
    bool valid = converter_ && size <= remaining_ && converter_->convert(head, text_) &&
                 converter_->convert(rest, text_);
    remaining_ -= size;
    if (valid && remaining_ == 0) {
      valid = converter_->finish(text_);
      converter_.reset();
      if (is_stream()) text_ += "}\n";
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
    convert_next_piece();
    update_credit();
  }

  bool collects_message() const {
    return has_message_chunks_ && !is_inside_message_ && unconverted_.empty() &&
           !calls_.memory->refuses(calls_.json_stream_bytes) &&
           calls_.json_stream_bytes - held_bytes_ <= limits().max_json_stream_bytes;
  }

  // The rest of a message, or of a field that the converter keeps, arrives only if its credit is returned.
  void update_credit() {
    if (output_.empty() && text_credit_ > 0) release(std::exchange(text_credit_, 0));
    if (!is_stream()) return;
    const size_t held = text_.size() + output_.size();
    if (std::max(held, held_bytes_) > kJsonPieceBytes) calls_.memory->note_resize(held_bytes_, held);
    calls_.json_stream_bytes -= std::exchange(held_bytes_, held);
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
  std::vector<etcd::CallOutput> unconverted_;
  size_t converted_bytes_ = 0;  // of the first one's shared bytes
  std::string text_;            // of that response; not yet in the output
  size_t text_credit_ = 0;      // not yet released
  size_t held_bytes_ = 0;       // this exchange's share of CallState::json_stream_bytes
  bool has_output_ = false;
  bool is_inside_message_ = false;  // the output ends with a part of a message
};

}  // namespace

std::unique_ptr<Exchange> start_gateway(ConnectionState& connection, uint32_t stream, const RequestHead& head,
                                        etcd::Method method, http::Version version) {
  return std::make_unique<GatewayExchange>(connection, stream, head, method, version);
}

}  // namespace paddock::etcd::port
