// Names for tests: whatever ends in ".good" is 127.0.0.1, and for ".dead" no name server answers while there
// is a Silence.
//
// Threads: any. Linked into a program, it stands before the system's getaddrinfo(), which knows all other
// names.
#pragma once

#include <string>

namespace paddock::tests {

class Silence {
 public:
  Silence();
  // All that hang are told to try again; the threads that they hung on may run a little longer.
  ~Silence();
  Silence(const Silence&) = delete;
  Silence& operator=(const Silence&) = delete;

  // From now on such a name is 127.0.0.1 too, also for those who wait already.
  void end_with_answers();
};

// What a name that ends in ".moving" stands for from now on; empty: it is unknown. During a Silence, such a
// name hangs too.
void set_address(const std::string& host, const std::string& address);

// How often the system was asked for the name.
int times_asked(const std::string& host);

}  // namespace paddock::tests
