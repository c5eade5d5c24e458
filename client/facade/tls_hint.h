// TlsHint notices that a connection without TLS may have reached a TLS port. It only observes the client's
// own attempts. A server that is not ready closes connections in the same way, so the hint is no diagnosis.
//
// Owner: the Backend. Thread rule: any thread.
#pragma once

#include <memory>

#include "client/transport.h"

namespace paddock::facade {

class TlsHint {
 public:
  TlsHint();

  // Makes TCP transports that report to this object, and may outlive it.
  client::MakeTransport transport() const;
  // True if a server has accepted a connection and ended it, and none has ever sent a ZooKeeper response.
  bool applies() const;

 private:
  struct Evidence;
  class ObservedTransport;
  const std::shared_ptr<Evidence> evidence_;
};

}  // namespace paddock::facade
