# Chooses clang 14 for the quick build of a checkout, because it compiles faster than g++. Include this file before project().
#
# CXX, CMAKE_CXX_COMPILER, a toolchain file and an existing build directory take precedence. clang must be in the directory of the
# default compiler, so a conda environment keeps its own. Other versions of clang are not tested.
if(NOT PADDOCK_QUICK_BUILD OR CMAKE_CXX_COMPILER OR CMAKE_TOOLCHAIN_FILE OR NOT "$ENV{CXX}$ENV{CMAKE_TOOLCHAIN_FILE}" STREQUAL "")
  return()
endif()

block()
  find_program(default_compiler NAMES c++ g++ NAMES_PER_DIR NO_CACHE)
  cmake_path(REPLACE_FILENAME default_compiler clang++-14 OUTPUT_VARIABLE clang)
  # clang takes the newest libstdc++ of the machine, and version 14 cannot parse all of a later one than 12.
  execute_process(COMMAND "${clang}" -std=c++20 -E -dM -include version -x c++ /dev/null OUTPUT_VARIABLE macros ERROR_QUIET)
  if(macros MATCHES "#define _GLIBCXX_RELEASE 12\n")
    set(CMAKE_CXX_COMPILER "${clang}" CACHE FILEPATH "The C++ compiler")
  endif()
endblock()
