// TLS session resumption with stateless tickets (TLS 1.2 and 1.3). A client that resumes saves the server a
// signature and the verification of its certificate chain. The server stores nothing per client.
//
// Threads: the callbacks run on any thread. A mutex guards the ticket keys.
//
// Invariants
// 1. The ticket keys are random, live in memory, and belong to one SSL_CTX. A ticket is therefore valid only
//    on the server that issued it, and only until that server restarts or reloads its certificates.
// 2. A session can be resumed for kResumptionLifetime after its full handshake, however often it is resumed,
//    and never after a certificate of the client's chain has expired.
// 3. A key encrypts tickets for one kResumptionLifetime, and decrypts them for another.
#pragma once

#include <openssl/ssl.h>

#include <chrono>
#include <ctime>
#include <functional>

namespace paddock::net {

inline constexpr std::chrono::seconds kResumptionLifetime = std::chrono::hours(2);

// `clock` returns the seconds since 1970. Call it before the context is used.
void enable_session_tickets(
    SSL_CTX* context, std::function<std::time_t()> clock = [] { return std::time(nullptr); });

}  // namespace paddock::net
