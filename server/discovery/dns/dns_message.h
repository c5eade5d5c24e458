// DNS messages on the wire (RFC 1035, RFC 6891). Pure.
//
// ldns parses queries and encodes names. A response is assembled in an ldns buffer from record data that was
// encoded in advance, because an ldns_pkt needs several allocations for each record.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

struct ldns_struct_buffer;  // NOLINT(readability-identifier-naming): ldns defines it

namespace paddock::catalog {

inline constexpr size_t kMaxDnsQueryBytes = 4096;
inline constexpr size_t kMaxDnsUdpBytes = 8192;
inline constexpr size_t kMaxDnsTcpBytes = 65535;

enum class DnsType : uint16_t { a = 1, ns = 2, cname = 5, soa = 6, aaaa = 28, srv = 33, any = 255 };
enum class DnsCode : uint8_t {
  no_error = 0,
  format_error = 1,
  server_failure = 2,
  name_error = 3,
  not_implemented = 4,
  refused = 5,
  bad_version = 16,
};

struct DnsQuery {
  uint16_t id = 0;
  uint16_t flags = 0;
  // Not no_error: the query is refused with this code, and the other members may be empty.
  DnsCode refusal = DnsCode::no_error;
  std::string question;             // as it is to be echoed, with the client's letter case
  std::vector<std::string> labels;  // of the name, in lower case
  DnsType type = DnsType::a;
  std::optional<uint16_t> edns_size;
  // It has the DO bit, which recursive resolvers set (RFC 4035, section 3.2.1) and applications do not.
  bool is_from_resolver = false;
};

// Returns nothing for bytes that get no response: less than a header, or a response.
std::optional<DnsQuery> parse_dns_query(std::string_view bytes);

// A host name in wire format. Returns nothing unless it consists of letters, digits, '-' and '_', and fits.
std::optional<std::string> encode_dns_name(const std::string& name);
// The labels of a name in wire format, in lower case.
std::vector<std::string> dns_labels(std::string_view name);
// The 4 or 16 bytes of an IP address. An IPv4-mapped address has 4.
std::optional<std::string> encode_ip_address(const std::string& text);

// Builds one response at a time. Records are added in the order of their sections, and have a TTL of 0.
class DnsResponse {
 public:
  enum class Section : uint8_t { answer, authority, additional };

  DnsResponse();

  // `query` must stay alive until finish().
  void begin(const DnsQuery& query, bool is_tcp);
  // `owner`: a name in wire format. Returns false, and adds nothing, if the record does not fit. Unless the
  // record is additional, the response is then marked as truncated.
  bool add(Section section, std::string_view owner, DnsType type, std::string_view data);
  // The name of the question, as an owner.
  static std::string_view question_name() { return "\xc0\x0c"; }
  // Bytes written so far.
  size_t size() const;
  bool is_truncated() const { return is_truncated_; }
  // The result is valid until the next begin().
  std::string_view finish(DnsCode code);

 private:
  const std::unique_ptr<ldns_struct_buffer, void (*)(ldns_struct_buffer*)> buffer_;
  const DnsQuery* query_ = nullptr;
  size_t limit_ = 0;
  uint16_t counts_[3] = {};
  bool is_truncated_ = false;
};

}  // namespace paddock::catalog
