// By default, exit() frees OpenSSL's state, while a client's thread may be in a handshake or a login.
#pragma once

#include <openssl/crypto.h>

namespace paddock::client {

// Turns that off, unless the process has used OpenSSL already. Any thread.
inline void keep_openssl_during_exit() {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

}  // namespace paddock::client
