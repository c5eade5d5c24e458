// A request to `paddock agent`: "METHOD TARGET", a newline and the body. The body is also read as a
// stored state, and as the data of a key and of a session.
#include <variant>

#include "client/program/agent/local_documents.h"
#include "client/program/agent/responses.h"
#include "protocol/base/paths.h"
#include "protocol/services/consul_locks.h"
#include "protocol/services/service_record.h"
#include "server/http/target.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;
using namespace paddock::agent;

namespace {

void check_registration(const LocalRequest& request, const NodeInfo& node, const std::string& state) {
  if (request.action == LocalRequest::Action::reload) return;
  LocalServices local(node);
  std::optional<LocalService> service = local.decide(request, {}).service;
  if (!service) return;
  const ServiceDefinition& definition = service->definition;
  const bool is_node = definition.id == kNodeId;
  PADDOCK_CHECK(is_node || *parse_service(format_service(definition)) == definition,
                "a stored service has changed");
  PADDOCK_CHECK(*parse_checks(format_checks(definition.id, definition.checks)) == definition.checks,
                "a stored check has changed");
  service->restore_state(state, {});
  local.put(definition.id, service);
  const recipes::ServiceInstance instance = published_instance(local, definition.id, "null");
  PADDOCK_CHECK(is_node || is_valid_path("/" + instance.name + "/" + instance.id),
                "an instance has no valid path");
  const auto record = services::parse_service_record(recipes::format_instance(instance).value_or(""));
  PADDOCK_CHECK(record.ok(), "the catalog would skip the instance: {}", record.fault().message);
}

void check_key(const PutKey& put) {
  const Layout layout{"/consul"};
  const std::string path = layout.key_path(put.key);
  PADDOCK_CHECK(is_valid_path(path) && layout.key_of(path) == put.key, "a key has no path of its own");
  const KeyEntry entry{put.value, put.flags};
  PADDOCK_CHECK(decode_key({encode_key(entry), {}}) == entry, "a stored value has changed");
}

void check_txn(const KeyTxn& request) {
  const Layout layout{"/consul"};
  Reads empty;
  empty.is_snapshot = true;
  for (const KeyOperation& one : request.operations) empty.add({request.scope_of(one, layout)});
  Transaction txn(layout, empty);
  KeyTxnResult result;
  plan(request, layout, {}, txn, &result);
  for (const Write& write : txn.writes())
    PADDOCK_CHECK(is_valid_path(write.path), "a write has no valid path");
  render_txn(result, 1, request.is_read_only());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text = fuzz::text_of(data, size);
  const std::string_view line = text.substr(0, text.find('\n'));
  const std::string body(text.substr(std::min(line.size() + 1, text.size())));
  if (const auto key = decode_key({body, {}}); key && !key->session.empty())
    PADDOCK_CHECK(consul_locks::holder_of(body) == key->session, "an undo would miss a held key");
  PADDOCK_CHECK(consul_locks::holder_of(consul_locks::released(body)).empty(), "a released key has a holder");
  decode_session(body);
  unescape_name(line);

  const size_t space = line.find(' ');
  const auto target = http::parse_target(line.substr(space + 1));
  if (!target) return 0;
  const NodeInfo node{"host", "11111111-2222-3333-4444-555555555555", "10.0.0.1", "dc1", "1"};
  const Request request = parse_request({std::string(line.substr(0, space)), *target, "", "", body}, node);
  if (const auto* local = std::get_if<LocalRequest>(&request)) check_registration(*local, node, body);
  const auto* command = std::get_if<Command>(&request);
  fuzz::note(command != nullptr || std::holds_alternative<LocalRequest>(request));
  if (const auto* put = std::get_if<PutKey>(command)) check_key(*put);
  if (const auto* txn = std::get_if<KeyTxn>(command)) check_txn(*txn);
  if (const auto* creation = std::get_if<CreateSession>(command)) {
    SessionRecord record = creation->record;
    record.agent = "agent";
    PADDOCK_CHECK(decode_session(encode_session(record)).has_value(), "a stored session cannot be read");
    const std::string ended = consul_locks::ended(encode_session(record));
    PADDOCK_CHECK(consul_locks::is_session(ended) && decode_session(ended).value_or(record).has_ended,
                  "a restore would not end a session");
  }
  return 0;
}
