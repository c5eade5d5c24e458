#include "client/recipes/check_url.h"

#include <algorithm>
#include <cctype>
#include <charconv>

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"

namespace paddock::recipes {
namespace {

bool is_visible_ascii(char c) {
  return c > ' ' && c < '\x7f';
}

// Servers such as Tomcat reject the listed characters in a path. A query is sent as it is, as Go does.
std::string request_target(std::string_view text) {
  constexpr std::string_view kEscapedInPath = "\"<>\\^`{|}";
  std::string target = text.starts_with('/') ? "" : "/";
  bool is_query = false;
  for (const char c : text.substr(0, text.find('#'))) {
    is_query = is_query || c == '?';
    const bool is_plain =
        is_visible_ascii(c) && (is_query || kEscapedInPath.find(c) == std::string_view::npos);
    target += is_plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return target;
}

// RFC 3986, section 5.2.4. `target` begins with '/'.
std::string without_dot_segments(std::string_view target) {
  const std::string_view path = target.substr(0, target.find('?'));
  const std::vector<std::string_view> segments = split(path.substr(1), '/');
  std::string result;
  for (const std::string_view segment : segments) {
    if (segment == ".." && !result.empty()) result.erase(result.rfind('/'));
    if (segment != "." && segment != "..") result.append("/").append(segment);
  }
  if (segments.back() == "." || segments.back() == "..") result += '/';
  return result.append(target.substr(path.size()));
}

// As in Go, a port without a host is on this machine, and an empty port is the default.
std::string complete_authority(std::string authority) {
  if (authority.ends_with(':')) authority.pop_back();
  if (authority.starts_with(':')) authority.insert(0, "localhost");
  if (const size_t zone = authority.find("%25"); authority.starts_with('[') && zone != std::string::npos)
    authority.erase(zone + 1, 2);
  return authority;
}

Result<std::string> decode_login(std::string_view text) {
  std::string login;
  for (size_t at = 0; at < text.size(); ++at) {
    auto byte = static_cast<unsigned char>(text[at]);
    if (byte == '%') {
      const char* digits = text.data() + at + 1;
      at += 2;
      if (at >= text.size() || std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2)
        return make_fault("the login in the URL has an invalid escape; write % as %25");
    }
    login += static_cast<char>(byte);
  }
  if (text.find(':') == std::string_view::npos) login += ':';
  return login;
}

// Removes the first line from `bytes`. Returns nothing if that line is incomplete.
std::optional<std::string_view> take_line(std::string_view& bytes) {
  const size_t end = bytes.find('\n');
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view line = trim(bytes.substr(0, end));
  bytes.remove_prefix(end + 1);
  return line;
}

// 0 if `line` is not like "HTTP/1.1 200 OK".
int status_in(std::string_view line) {
  const std::vector<std::string_view> words = parts_of(line, ' ');
  if (words.size() < 2 || !words[0].starts_with("HTTP/") || words[1].size() != 3) return 0;
  const int64_t status = paddock::parse_number(words[1]).value_or(0);
  return status >= 100 ? static_cast<int>(status) : 0;
}

}  // namespace

Result<client::HostPort> parse_check_address(std::string_view text, std::optional<uint16_t> default_port) {
  const auto parts = split_host_port(text);
  if (!parts || parts->host.empty() || !std::all_of(text.begin(), text.end(), is_visible_ascii) ||
      text.find('/') != std::string_view::npos) {
    return make_fault("'{}' is not HOST:PORT; an IPv6 address needs brackets", text);
  }
  const std::optional<uint16_t> port = parts->port ? parse_port_number(*parts->port) : default_port;
  if (port.value_or(0) == 0) return make_fault("'{}' needs a port from 1 to 65535", text);
  return client::HostPort{std::string(parts->host), *port};
}

Result<CheckUrl> parse_check_url(std::string_view text) {
  const size_t scheme_end = text.find("://");
  const std::string scheme = to_lower(text.substr(0, scheme_end));
  if (scheme_end == std::string_view::npos || (scheme != "http" && scheme != "https"))
    return make_fault("the URL must begin with http:// or https://");
  text.remove_prefix(scheme_end + 3);
  CheckUrl url;
  url.tls = scheme == "https";
  url.authority = text.substr(0, text.find_first_of("/?#"));
  const bool may_have_login = text.find('@') != std::string_view::npos;
  if (const size_t at = url.authority.rfind('@'); at != std::string::npos) {
    auto login = decode_login(text.substr(0, at));
    if (!login) return login.fault();
    url.login = std::move(*login);
    url.authority.erase(0, at + 1);
    text.remove_prefix(at + 1);
  }
  url.target = request_target(text.substr(url.authority.size()));
  url.authority = complete_authority(std::move(url.authority));
  auto server = parse_check_address(url.authority, url.tls ? 443 : 80);
  if (!server && may_have_login)
    return make_fault("the URL has no valid host and port; in a login, write /, ? and # as %2F, %3F and %23");
  if (!server) return server.fault();
  url.server = std::move(*server);
  // The zone of an IPv6 address means nothing to the server.
  if (const size_t zone = url.authority.find('%');
      url.authority.starts_with('[') && zone != std::string::npos)
    url.authority.erase(zone, url.authority.find(']') - zone);
  return url;
}

Result<CheckUrl> resolve_location(const CheckUrl& from, std::string_view location) {
  if (location.starts_with("//") || location.find(':') < location.find_first_of("/?#")) {
    const char* scheme = !location.starts_with("//") ? "" : from.tls ? "https:" : "http:";
    auto url = parse_check_url(fmt::format("{}{}", scheme, location));
    if (!url) return url;
    url->target = without_dot_segments(url->target);
    if (url->login.empty() && keeps_credentials(from, *url)) url->login = from.login;
    return url;
  }
  if (location.starts_with('#')) return from;
  std::string prefix = from.target.substr(0, from.target.find('?'));
  if (location.starts_with('/')) {
    prefix.clear();
  } else if (!location.starts_with('?')) {
    prefix.erase(prefix.rfind('/') + 1);
  }
  CheckUrl url = from;
  url.target = without_dot_segments(request_target(prefix.append(location)));
  return url;
}

bool keeps_credentials(const CheckUrl& from, const CheckUrl& to) {
  return to_lower(from.server.host) == to_lower(to.server.host) && (to.tls || !from.tls);
}

Result<std::optional<ResponseHead>> parse_response_head(std::string_view bytes) {
  const bool is_at_limit = bytes.size() >= kMaxResponseHeadBytes;
  bytes = bytes.substr(0, kMaxResponseHeadBytes);
  ResponseHead head;
  while (const auto line = take_line(bytes)) {
    if (head.status == 0) {
      head.status = status_in(*line);
      if (head.status == 0) return make_fault("the response is not HTTP");
    } else if (line->empty()) {
      if (head.status >= 200) return std::optional(std::move(head));
      head = {};
    } else if (constexpr std::string_view kName = "location:";
               to_lower(line->substr(0, kName.size())) == kName) {
      head.location = trim(line->substr(kName.size()));
    }
  }
  if (is_at_limit) return make_fault("the response header has more than {} bytes", kMaxResponseHeadBytes);
  return std::optional<ResponseHead>();
}

bool is_valid_header(std::string_view name, std::string_view value) {
  const auto fits_name = [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("!#$%&'*+-.^_`|~").find(static_cast<char>(c)) != std::string_view::npos;
  };
  const auto fits_value = [](unsigned char c) { return c == '\t' || (c >= ' ' && c != 0x7f); };
  return !name.empty() && std::all_of(name.begin(), name.end(), fits_name) &&
         std::all_of(value.begin(), value.end(), fits_value);
}

}  // namespace paddock::recipes
