#include "protocol/quorum/priority.h"

#include "protocol/jute/reader.h"
#include "protocol/jute/writer.h"

namespace paddock::quorum {
namespace {

void write_servers(jute::Writer& writer, const std::set<ServerId>& servers) {
  writer.write_int(static_cast<int32_t>(servers.size()));
  for (const ServerId server : servers) writer.write_long(server.value);
}

std::set<ServerId> read_servers(jute::Reader& reader) {
  std::set<ServerId> servers;
  for (int32_t left = reader.read_int(); left > 0 && reader.ok(); --left)
    servers.insert(ServerId{reader.read_long()});
  return servers;
}

}  // namespace

std::string encode_priority_notice(const PriorityNotice& notice) {
  std::string bytes;
  jute::Writer writer(bytes);
  writer.write_byte(static_cast<uint8_t>(notice.kind));
  writer.write_long(notice.round);
  writer.write_long(notice.server.value);
  writer.write_int(notice.attempts);
  writer.write_int(notice.priority);
  write_servers(writer, notice.peers);
  return bytes;
}

std::optional<PriorityNotice> decode_priority_notice(std::string_view bytes) {
  jute::Reader reader(bytes);
  PriorityNotice notice;
  notice.kind = static_cast<PriorityNotice::Kind>(reader.read_byte());
  notice.round = reader.read_long();
  notice.server = ServerId{reader.read_long()};
  notice.attempts = reader.read_int();
  notice.priority = reader.read_int();
  notice.peers = read_servers(reader);
  if (!reader.ok()) return std::nullopt;
  return notice;
}

std::string encode_priority_report(const PriorityReport& report) {
  std::string bytes;
  jute::Writer writer(bytes);
  writer.write_long(report.round);
  writer.write_int(report.priority);
  writer.write_byte(static_cast<uint8_t>(report.impairment));
  writer.write_bool(report.has_tested_disk);
  writer.write_bool(report.has_apache_observers);
  write_servers(writer, report.heard);
  return bytes;
}

std::optional<PriorityReport> decode_priority_report(std::string_view bytes) {
  jute::Reader reader(bytes);
  PriorityReport report;
  report.round = reader.read_long();
  report.priority = reader.read_int();
  report.impairment = static_cast<Impairment>(reader.read_byte());
  report.has_tested_disk = reader.read_bool();
  report.has_apache_observers = reader.read_bool();
  report.heard = read_servers(reader);
  if (!reader.ok()) return std::nullopt;
  return report;
}

}  // namespace paddock::quorum
