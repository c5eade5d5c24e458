#include "protocol/etcd/codec.h"

#include <cstring>
#include <protozero/pbf_reader.hpp>
#include <type_traits>

#include "protocol/etcd/schema.h"

namespace paddock::etcd {
namespace {

using protozero::pbf_wire_type;

template <class T>
constexpr bool kIsVarint = std::is_integral_v<T> || std::is_enum_v<T>;
template <class T>
constexpr bool kIsString = std::is_same_v<T, std::string> || std::is_same_v<T, std::string_view>;

struct LimitExceeded {};

// Reads the fields of one message. Throws protozero::exception or LimitExceeded.
class FieldReader {
 public:
  FieldReader(std::string_view bytes, size_t& elements_left, int depth)
      : reader_(bytes.data(), bytes.size()), elements_left_(elements_left), depth_(depth) {}

  template <class Message>
  void read_message(Message& message) {
    if (depth_ > kMaxNesting) throw LimitExceeded{};
    while (reader_.next()) {
      number_ = reader_.tag();
      if constexpr (std::is_same_v<Message, Compare>) {
        // The last member of a `oneof` wins.
        if (number_ >= 4 && number_ <= 8) {
          message.version = message.create_revision = message.mod_revision = message.lease = 0;
          message.value = {};
        }
      }
      schema::fields(*this, message);
      if (number_ != 0) reader_.skip();
    }
  }

  template <class Field>
  void operator()(uint32_t number, const char*, Field&& field, schema::Text = {}) {
    // Like other protobuf libraries, treat a field with the wrong wire type as unknown.
    if (number == number_ && read(field)) number_ = 0;
  }

 private:
  template <class T>
  bool matches() const {
    return reader_.wire_type() == (kIsVarint<T> ? pbf_wire_type::varint : pbf_wire_type::length_delimited);
  }

  // pbf_reader::get_view() cuts the length to 32 bits, which is harmless: it still checks the bounds.
  std::string_view view() {
    const protozero::data_view data = reader_.get_view();
    return {data.data(), data.size()};
  }

  void count_element() {
    if (elements_left_-- == 0) throw LimitExceeded{};
  }

  template <class T>
  bool read(T& value) {
    if (!matches<T>()) return false;
    if constexpr (kIsVarint<T>) {
      value = static_cast<T>(reader_.get_uint64());
    } else if constexpr (kIsString<T>) {
      value = view();
    } else {
      FieldReader(view(), elements_left_, depth_ + 1).read_message(value);
    }
    return true;
  }

  template <class T>
  bool read(std::optional<T>& value) {
    return matches<T>() && read(value ? *value : value.emplace());
  }

  template <class T>
  bool read(std::vector<T>& values) {
    if constexpr (kIsVarint<T>) {
      if (reader_.wire_type() == pbf_wire_type::length_delimited) {
        const std::string_view packed = view();
        for (const char *at = packed.data(), *end = at + packed.size(); at != end;) {
          count_element();
          values.push_back(static_cast<T>(protozero::decode_varint(&at, end)));
        }
        return true;
      }
    }
    if (!matches<T>()) return false;
    count_element();
    return read(values.emplace_back());
  }

  template <size_t Index, class Variant>
  bool read(schema::Alternative<Index, Variant>& member) {
    if (reader_.wire_type() != pbf_wire_type::length_delimited) return false;
    if (member.variant.index() != Index) member.variant.template emplace<Index>();
    return read(std::get<Index>(member.variant));
  }

  protozero::pbf_reader reader_;
  size_t& elements_left_;
  int depth_;
  uint32_t number_ = 0;  // of the field that is still to be read
};

// Measures a message if it has no buffer, and writes it otherwise. Measuring first lets the encoder allocate
// once; protozero's own writer would move every nested message after writing it.
class FieldWriter {
 public:
  explicit FieldWriter(char* buffer = nullptr) : buffer_(buffer) {}
  size_t size() const { return size_; }

  template <class Message>
  void write_message(const Message& message) {
    if constexpr (std::is_same_v<Message, KeyValue>) {
      if (!message.encoded.empty()) return raw(message.encoded);
    }
    // The table of fields serves both directions. This visitor changes nothing.
    auto& fields = const_cast<Message&>(message);
    if constexpr (std::is_same_v<Message, RangeResponse>) {
      (*this)(1, "", fields.header);
      (*this)(2, "", fields.kvs);
      raw(fields.encoded_kvs);
      (*this)(3, "", fields.more);
      (*this)(4, "", fields.count);
    } else {
      schema::fields(*this, fields);
    }
  }

  template <class T>
  void operator()(uint32_t number, const char*, const T& value, schema::Text = {}) {
    if constexpr (kIsVarint<T> || kIsString<T>) {
      if (value == T{}) return;
    }
    write(number, value);
  }

  template <class T>
  void write(uint32_t number, const T& value) {
    varint(number << 3 | (kIsVarint<T> ? 0 : 2));
    if constexpr (kIsVarint<T>) {
      varint(static_cast<uint64_t>(value));
    } else if constexpr (kIsString<T>) {
      varint(value.size());
      raw(value);
    } else {
      FieldWriter measure;
      measure.write_message(value);
      varint(measure.size());
      if (buffer_ == nullptr) {
        size_ += measure.size();
      } else {
        write_message(value);
      }
    }
  }

  template <class T>
  void write(uint32_t number, const std::optional<T>& value) {
    if (value) write(number, *value);
  }

  template <class T>
  void write(uint32_t number, const std::vector<T>& values) {
    for (const T& value : values) write(number, value);
  }

  template <size_t Index, class Variant>
  void write(uint32_t number, const schema::Alternative<Index, Variant>& member) {
    if (member.variant.index() == Index) write(number, std::get<Index>(member.variant));
  }

 private:
  void varint(uint64_t value) {
    size_ += static_cast<size_t>(buffer_ != nullptr ? protozero::add_varint_to_buffer(buffer_ + size_, value)
                                                    : protozero::length_of_varint(value));
  }

  void raw(std::string_view bytes) {
    if (buffer_ != nullptr && !bytes.empty()) std::memcpy(buffer_ + size_, bytes.data(), bytes.size());
    size_ += bytes.size();
  }

  char* buffer_;
  size_t size_ = 0;
};

FieldWriter writer_at_end(std::string& out, size_t size) {
  out.resize(out.size() + size);
  return FieldWriter(out.data() + out.size() - size);
}

constexpr uint32_t kKvsField = 2;
constexpr uint32_t kEventsField = 11;

}  // namespace

template <class Message>
Error decode(std::string_view bytes, Message& message, size_t max_elements) {
  try {
    FieldReader(bytes, max_elements, 0).read_message(message);
    return Error::ok;
  } catch (const protozero::exception&) {
    return Error::malformed_request;
  } catch (const LimitExceeded&) {
    return Error::too_many_ops;
  }
}

template <class Message>
size_t encoded_size(const Message& message) {
  FieldWriter measure;
  measure.write_message(message);
  return measure.size();
}

template <class Message>
void encode(const Message& message, std::string& out) {
  writer_at_end(out, encoded_size(message)).write_message(message);
}

size_t appended_size(const KeyValue& kv) {
  FieldWriter measure;
  measure.write(kKvsField, kv);
  return measure.size();
}

void append_kv(std::string& out, const KeyValue& kv) {
  writer_at_end(out, appended_size(kv)).write(kKvsField, kv);
}

void append_event(std::string& out, const Event& event) {
  FieldWriter measure;
  measure.write(kEventsField, event);
  writer_at_end(out, measure.size()).write(kEventsField, event);
}

// NOLINTBEGIN(bugprone-macro-parentheses): the argument is a type
#define PADDOCK_ETCD_MESSAGE(Message)                        \
  template Error decode(std::string_view, Message&, size_t); \
  template size_t encoded_size(const Message&);              \
  template void encode(const Message&, std::string&)
// NOLINTEND(bugprone-macro-parentheses)

PADDOCK_ETCD_MESSAGE(Empty);
PADDOCK_ETCD_MESSAGE(ResponseHeader);
PADDOCK_ETCD_MESSAGE(HeaderResponse);
PADDOCK_ETCD_MESSAGE(KeyValue);
PADDOCK_ETCD_MESSAGE(Event);
PADDOCK_ETCD_MESSAGE(RangeRequest);
PADDOCK_ETCD_MESSAGE(RangeResponse);
PADDOCK_ETCD_MESSAGE(RangeStreamResponse);
PADDOCK_ETCD_MESSAGE(PutRequest);
PADDOCK_ETCD_MESSAGE(PutResponse);
PADDOCK_ETCD_MESSAGE(DeleteRangeRequest);
PADDOCK_ETCD_MESSAGE(DeleteRangeResponse);
PADDOCK_ETCD_MESSAGE(Compare);
PADDOCK_ETCD_MESSAGE(TxnRequest);
PADDOCK_ETCD_MESSAGE(TxnResponse);
PADDOCK_ETCD_MESSAGE(CompactionRequest);
PADDOCK_ETCD_MESSAGE(WatchCreateRequest);
PADDOCK_ETCD_MESSAGE(WatchRequest);
PADDOCK_ETCD_MESSAGE(WatchResponse);
PADDOCK_ETCD_MESSAGE(LeaseGrantRequest);
PADDOCK_ETCD_MESSAGE(LeaseGrantResponse);
PADDOCK_ETCD_MESSAGE(LeaseStatus);
PADDOCK_ETCD_MESSAGE(LeaseKeepAliveResponse);
PADDOCK_ETCD_MESSAGE(LeaseTimeToLiveRequest);
PADDOCK_ETCD_MESSAGE(LeaseTimeToLiveResponse);
PADDOCK_ETCD_MESSAGE(LeaseLeasesResponse);
PADDOCK_ETCD_MESSAGE(Member);
PADDOCK_ETCD_MESSAGE(MemberListRequest);
PADDOCK_ETCD_MESSAGE(MemberListResponse);
PADDOCK_ETCD_MESSAGE(MemberAddRequest);
PADDOCK_ETCD_MESSAGE(MemberAddResponse);
PADDOCK_ETCD_MESSAGE(MemberIdRequest);
PADDOCK_ETCD_MESSAGE(MemberUpdateRequest);
PADDOCK_ETCD_MESSAGE(StatusResponse);
PADDOCK_ETCD_MESSAGE(AlarmRequest);
PADDOCK_ETCD_MESSAGE(AlarmMember);
PADDOCK_ETCD_MESSAGE(AlarmResponse);
PADDOCK_ETCD_MESSAGE(HashKvRequest);
PADDOCK_ETCD_MESSAGE(HashKvResponse);
PADDOCK_ETCD_MESSAGE(SnapshotResponse);
PADDOCK_ETCD_MESSAGE(MoveLeaderRequest);
PADDOCK_ETCD_MESSAGE(ProbeRequest);
PADDOCK_ETCD_MESSAGE(Permission);
PADDOCK_ETCD_MESSAGE(AuthStatusResponse);
PADDOCK_ETCD_MESSAGE(AuthenticateRequest);
PADDOCK_ETCD_MESSAGE(AuthenticateResponse);
PADDOCK_ETCD_MESSAGE(AuthUserAddRequest);
PADDOCK_ETCD_MESSAGE(AuthUserGetRequest);
PADDOCK_ETCD_MESSAGE(AuthUserGetResponse);
PADDOCK_ETCD_MESSAGE(AuthUserListResponse);
PADDOCK_ETCD_MESSAGE(AuthUserChangePasswordRequest);
PADDOCK_ETCD_MESSAGE(AuthUserGrantRoleRequest);
PADDOCK_ETCD_MESSAGE(AuthUserRevokeRoleRequest);
PADDOCK_ETCD_MESSAGE(AuthRoleAddRequest);
PADDOCK_ETCD_MESSAGE(AuthRoleGetRequest);
PADDOCK_ETCD_MESSAGE(AuthRoleGetResponse);
PADDOCK_ETCD_MESSAGE(AuthRoleGrantPermissionRequest);
PADDOCK_ETCD_MESSAGE(AuthRoleRevokePermissionRequest);
PADDOCK_ETCD_MESSAGE(LockRequest);
PADDOCK_ETCD_MESSAGE(LockResponse);
PADDOCK_ETCD_MESSAGE(UnlockRequest);
PADDOCK_ETCD_MESSAGE(LeaderKey);
PADDOCK_ETCD_MESSAGE(CampaignRequest);
PADDOCK_ETCD_MESSAGE(CampaignResponse);
PADDOCK_ETCD_MESSAGE(ProclaimRequest);
PADDOCK_ETCD_MESSAGE(LeaderRequest);
PADDOCK_ETCD_MESSAGE(LeaderResponse);
PADDOCK_ETCD_MESSAGE(ResignRequest);

#undef PADDOCK_ETCD_MESSAGE

}  // namespace paddock::etcd
