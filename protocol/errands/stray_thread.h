// Starts threads that take none of the process's signals.
#pragma once

#include <functional>
#include <thread>

namespace paddock::errands {

// The thread blocks all signals except those of its own faults, such as SIGSEGV, which crash handlers need.
// Throws std::system_error as std::thread does.
std::thread start_thread(std::function<void()> work);

// A thread that nobody waits for, not even the end of the process.
// `work` shares with others only what is never destroyed, or what it holds itself. The thread takes none of
// the process's signals. False: there is no thread to be had.
bool start_stray_thread(std::function<void()> work);

}  // namespace paddock::errands
