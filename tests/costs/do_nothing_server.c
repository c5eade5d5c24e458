// A server that speaks just enough of the client protocol for `paddock bench` and stores nothing. It shows
// the rate that the kernel and the load generator allow: one read and one write for each batch of requests.
//
//   do_nothing_server PORT
//
// It listens on the loopback address, and prints a line once it does. Each response is as large as that of a
// getData request for 100 bytes. A client that does not read its responses blocks the server.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
  kInputBytes = 4096,                  // also the largest request
  kRequestHeaderBytes = 8,             // xid and operation
  kResponseBytes = 16 + 4 + 100 + 68,  // header, data and stat
  kConnectResponseBytes = 37,
  kCloseSession = -11,
  kEvents = 256,
  kIdlePolls = 1000,
};

struct Client {
  int fd;
  bool has_session;
  size_t filled;
  char input[kInputBytes];
};

static int32_t load_int(const char* bytes) {
  uint32_t value;
  memcpy(&value, bytes, sizeof value);
  return (int32_t)ntohl(value);
}

static void store_int(char* bytes, int32_t value) {
  const uint32_t stored = htonl((uint32_t)value);
  memcpy(bytes, &stored, sizeof stored);
}

// Returns the size of the frame that it has written to `out`.
static size_t respond(struct Client* client, const char* request, char* out) {
  const int32_t size = client->has_session ? kResponseBytes : kConnectResponseBytes;
  store_int(out, size);
  memset(out + 4, 0, (size_t)size);
  if (client->has_session) {
    store_int(out + 4, load_int(request));  // xid
  } else {
    store_int(out + 8, 30000);  // session timeout
    store_int(out + 16, 1);     // session ID
    store_int(out + 20, 16);    // length of the password
    client->has_session = true;
  }
  return 4 + (size_t)size;
}

// Returns false if the connection is to be closed.
static bool serve(struct Client* client) {
  static char output[kInputBytes / (4 + kRequestHeaderBytes) * (4 + kResponseBytes)];
  const ssize_t count = recv(client->fd, client->input + client->filled, kInputBytes - client->filled, 0);
  if (count <= 0) return false;
  const char* next = client->input;
  const char* const end = next + client->filled + count;
  size_t output_size = 0;
  while (end - next >= 4) {
    const int32_t size = load_int(next);
    if (size < kRequestHeaderBytes || size > kInputBytes - 4) return false;
    if (end - next < 4 + size) break;
    if (client->has_session && load_int(next + 8) == kCloseSession) return false;
    output_size += respond(client, next + 4, output + output_size);
    next += 4 + size;
  }
  client->filled = (size_t)(end - next);
  memmove(client->input, next, client->filled);
  return send(client->fd, output, output_size, MSG_NOSIGNAL) == (ssize_t)output_size;
}

static void drop(struct Client* client) {
  close(client->fd);
  free(client);
}

static void accept_client(int listener, int poller) {
  struct Client* const client = calloc(1, sizeof *client);
  if (client == NULL) return;
  const int on = 1;
  client->fd = accept(listener, NULL, NULL);
  setsockopt(client->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  struct epoll_event interest = {.events = EPOLLIN, .data.ptr = client};
  if (epoll_ctl(poller, EPOLL_CTL_ADD, client->fd, &interest) != 0) drop(client);
}

// Polls before it sleeps, as Paddock does. This server is faster than the load generator, which would
// otherwise spend part of its time waking it, and reach a lower rate than against a busy server.
static int wait_for_events(int poller, struct epoll_event* events) {
  for (int i = 0; i < kIdlePolls; ++i) {
    const int count = epoll_wait(poller, events, kEvents, 0);
    if (count > 0) return count;
    sched_yield();
  }
  return epoll_wait(poller, events, kEvents, -1);
}

int main(int argc, char** argv) {
  const int port = argc == 2 ? atoi(argv[1]) : 0;
  if (port <= 0 || port > UINT16_MAX) {
    fprintf(stderr, "usage: do_nothing_server PORT\n");
    return 2;
  }
  const int on = 1;
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  const int poller = epoll_create1(0);
  const struct sockaddr_in address = {
      .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  struct epoll_event events[kEvents] = {{.events = EPOLLIN, .data.ptr = NULL}};
  if (setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
      bind(listener, (const struct sockaddr*)&address, sizeof address) != 0 ||
      listen(listener, SOMAXCONN) != 0 || epoll_ctl(poller, EPOLL_CTL_ADD, listener, events) != 0) {
    perror("do_nothing_server");
    return 1;
  }
  puts("listening");
  fflush(stdout);
  for (;;) {
    const int count = wait_for_events(poller, events);
    for (int i = 0; i < count; ++i) {
      struct Client* const client = events[i].data.ptr;
      if (client == NULL) {
        accept_client(listener, poller);
      } else if (!serve(client)) {
        drop(client);
      }
    }
  }
}
