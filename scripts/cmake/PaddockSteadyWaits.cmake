# Makes the timeouts of condition variables follow the monotonic clock. Include this file before the first target.
#
# A libstdc++ that was configured for a glibc before 2.30, as conda-forge's is, converts them to the wall clock. A backward step
# of that clock would then stop every periodic thread for the size of the step.
try_compile(PADDOCK_HAS_CLOCKWAIT SOURCE_FROM_CONTENT clockwait.cpp
  "#include <pthread.h>\nusing Wait = decltype(pthread_cond_clockwait);\nint main() {}\n")
if(PADDOCK_HAS_CLOCKWAIT)
  add_compile_definitions(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
endif()
