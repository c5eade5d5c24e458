# Language level, warnings, sanitizers and the compiler cache, the same for every target.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # the project has no modules, and a scan preprocesses every file again
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")
# Users link the installed client into shared libraries. All targets get the same flags, because they share precompiled headers.
add_compile_options(-fPIC -fno-semantic-interposition)
set(CMAKE_EXE_LINKER_FLAGS "${CMAKE_EXE_LINKER_FLAGS} -pie")
# The packages of debug symbols need a build id, and not every compiler asks the linker for one.
add_link_options(-Wl,--build-id)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "" FORCE)
endif()
# Line tables are enough for a stack trace and halve the object files.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1")
option(PADDOCK_QUICK_BUILD "Omit debug information, and optimize only the request path fully" OFF)
if(PADDOCK_QUICK_BUILD)
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2")
endif()
set(CMAKE_CXX_FLAGS_DRAFT "-O0 -g1")  # to try a change: a third of the time to compile
set(CMAKE_CXX_FLAGS_DEBUGGER "-O0 -g")
# For clang. %c keeps the counters in the file, so a server that a test kills is counted too (scripts/coverage).
set(CMAKE_CXX_FLAGS_COVERAGE
  "-O0 -fcoverage-mapping \"-fprofile-instr-generate=${CMAKE_BINARY_DIR}/profiles/%m%c.profraw\" -mllvm -runtime-counter-relocation")
set(CMAKE_EXE_LINKER_FLAGS_COVERAGE -Wno-unused-command-line-argument)
set(CMAKE_CXX_FLAGS_DEBUG "-O1 -g1 -fno-omit-frame-pointer")

option(PADDOCK_UNITY "Compile twelve files of a room as one: half the time for a whole build" ON)
# 0 takes a room whole, which shows every name that two of its files define.
set(PADDOCK_UNITY_BATCH 12 CACHE STRING "How many files are compiled as one")
add_compile_options(-Wall -Wextra)
if(PADDOCK_WERROR)
  add_compile_options(-Werror)
endif()
if(NOT CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
  add_compile_options(-fsigned-char)  # as on x86-64, where the tests run
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # gcc 12 takes the operator delete of Asio's coroutine frames for one that does not fit their operator new.
  add_compile_options(-Wno-mismatched-new-delete)
  # The compiler collects its garbage from 1 GiB on, not from 128 MiB. The code is the same, and takes less time to make.
  add_compile_options(--param=ggc-min-heapsize=1048576)
  if(PADDOCK_UNITY)
    # In files compiled as one it takes coroutine frames of lambdas for types that others could see, and a moved
    # std::variant for one that was never set.
    add_compile_options(-Wno-subobject-linkage -Wno-maybe-uninitialized)
  endif()
endif()
# Asio and Beast are compiled once (scripts/cmake/asio_impl.cpp). The definitions are the same for every
# target, because a precompiled header is only reused where they agree.
add_compile_definitions(BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION
  BOOST_ASIO_NO_DEPRECATED SPDLOG_COMPILED_LIB SPDLOG_FMT_EXTERNAL)

set(PADDOCK_SANITIZE "" CACHE STRING "Value of -fsanitize=, empty for none")
if(PADDOCK_SANITIZE)
  add_compile_options(-fsanitize=${PADDOCK_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${PADDOCK_SANITIZE})
  if(PADDOCK_FUZZ)
    add_compile_options(-fsanitize=fuzzer-no-link)  # counts what is reached; tests/fuzz links libFuzzer
  endif()
  # gcc 12 under -fsanitize=address takes the moves inside std::regex (Catch's main) for reads of nothing.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_compile_options(-Wno-maybe-uninitialized)
  endif()
elseif(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  # What the sanitizers look for in the other builds ends the program here, as far as it is seen for little.
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
  add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3 -fstack-protector-strong -fstack-clash-protection)
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
    add_compile_options(-fcf-protection)
  endif()
  add_link_options(-Wl,-z,relro,-z,now)
endif()

find_program(PADDOCK_CCACHE ccache)
if(PADDOCK_CCACHE)
  # The sloppiness settings are what ccache's manual asks for with precompiled headers. Large pages spare the compiler
  # page faults, which are dear in a virtual machine. In depend mode, a cache miss does not run the preprocessor a second time.
  set(CMAKE_CXX_COMPILER_LAUNCHER env GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
    CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 ${PADDOCK_CCACHE})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # With a relative __FILE__, checkouts can share their objects.
    add_compile_options(-fpch-preprocess "-fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=")
    # Under the name c++, ccache does not recognize g++, and lets a precompiled header depend on the times of its files.
    list(INSERT CMAKE_CXX_COMPILER_LAUNCHER 1 CCACHE_COMPILERTYPE=gcc)
  endif()
  if(CMAKE_GENERATOR STREQUAL "Ninja")
    # By itself, ccache identifies a compiler by the size and time of its driver. PaddockInputs.cmake writes these checksums.
    list(INSERT CMAKE_CXX_COMPILER_LAUNCHER 1 "CCACHE_EXTRAFILES=${CMAKE_BINARY_DIR}/inputs/compiler")
  endif()
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # An upgrade also changes the times of headers whose contents stay the same.
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
endif()

find_program(PADDOCK_MOLD mold)
if(PADDOCK_MOLD AND NOT CMAKE_CROSSCOMPILING)  # Debian's cross compilers do not find it
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=mold PADDOCK_MOLD_WORKS)  # mold 2.40 cannot read the linker scripts of gcc 16
  if(PADDOCK_MOLD_WORKS)
    add_link_options(-fuse-ld=mold)
  endif()
endif()
