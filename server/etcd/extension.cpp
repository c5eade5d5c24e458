#include "server/etcd/extension.h"

namespace paddock::etcd {

Extensions make_extensions(ExtensionHost& /*host*/) {
  return {};
}

}  // namespace paddock::etcd
