#include "tests/sim/registers.h"

#include <string>
#include <utility>

#include "protocol/client/records.h"
#include "protocol/jute/codec.h"
#include "tests/support/registers/judge.h"
#include "tests/sim/violation.h"

namespace paddock::sim {
namespace {

using client::OpCode;
using Kind = registers::Request::Kind;

constexpr uint64_t kNodes = 2;

std::string encode(const std::string& path, const registers::Request& request) {
  switch (request.kind) {
    case Kind::read:
      return jute::encoded(client::PathWatchRequest{path, false});
    case Kind::create: {
      const client::Vector<client::Acl> open{client::Acl{client::kPermAll, {"world", "anyone"}}};
      return jute::encoded(client::CreateRequest{path, request.data, open, 0});
    }
    case Kind::set:
      return jute::encoded(client::SetDataRequest{path, request.data, request.version});
    case Kind::remove:
      return jute::encoded(client::DeleteRequest{path, request.version});
  }
  return {};
}

OpCode type_of(Kind kind) {
  static constexpr OpCode kTypes[] = {OpCode::get_data, OpCode::create, OpCode::set_data, OpCode::remove};
  return kTypes[static_cast<size_t>(kind)];
}

bool is_of_node(ErrorCode err) {
  return err == ErrorCode::ok || err == ErrorCode::no_node || err == ErrorCode::node_exists ||
         err == ErrorCode::bad_version;
}

}  // namespace

Request Registers::next(Random& random) {
  const std::string path = "/r" + std::to_string(random.below(kNodes));
  const uint64_t chance = random.below(20);
  registers::Request request;
  request.kind = chance < 11   ? Kind::read
                 : chance < 16 ? Kind::set
                 : chance < 19 ? Kind::create
                               : Kind::remove;
  if (request.kind == Kind::set || request.kind == Kind::create) request.data = std::to_string(++written_);
  if (request.kind == Kind::set && random.one_in(4)) request.version = static_cast<int32_t>(random.below(3));
  Request asked{{type_of(request.kind), path, false, {}}, encode(path, request)};
  asked.operation.recorded = history_.asked(path, std::move(request));
  asked.fresh = asked.operation.type == OpCode::get_data;
  return asked;
}

void Registers::answered(size_t number, const Answer& heard) {
  if (!is_of_node(heard.err)) return;
  registers::Answer answer{heard.err};
  const Kind kind = history_.entries().at(number).request.kind;
  if (heard.err == ErrorCode::ok && kind == Kind::read) {
    const auto read = jute::decoded<client::GetDataResponse>(heard.body);
    answer = {ErrorCode::ok, read->data.str(), read->stat.version};
  } else if (heard.err == ErrorCode::ok && kind == Kind::set) {
    answer.version = jute::decoded<client::StatResponse>(heard.body)->stat.version;
  }
  history_.answered(number, std::move(answer));
}

void Registers::judge(Coverage& coverage) const {
  if (history_.entries().empty()) return;
  const registers::Verdict verdict = registers::judge(history_);
  require(verdict.kind != registers::Verdict::Kind::impossible, "C15", "no order explains this answer: {}",
          verdict.why);
  const bool is_decided = verdict.kind == registers::Verdict::Kind::linearizable;
  coverage.insert(is_decided ? "registers" : "registers that were too much for their judge");
}

}  // namespace paddock::sim
