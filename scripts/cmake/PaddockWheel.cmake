# The build that `pip install ./client/python` runs: libpaddock.so and the C interface of the Python package, without the server.
# It installs no system package. If one is missing, it fails with the command that installs it.

function(paddock_wheel_missing what packages)
  list(JOIN what ", " what)
  list(JOIN packages " " packages)
  message(FATAL_ERROR "paddock-client compiles a C++ library, and cannot find: ${what}.\nOn Debian or Ubuntu, run:\n"
    "  sudo apt install ${packages}\n${ARGN}"
    "Then run pip again. For other systems, and for a wheel that needs no compiler, see docs/installing.md#python.")
endfunction()

function(paddock_wheel_boost_package result)
  cmake_host_system_information(RESULT release QUERY DISTRIB_VERSION_CODENAME)
  if(release STREQUAL "bookworm")
    set(${result} libboost1.81-dev PARENT_SCOPE)  # its libboost-dev is 1.74
  else()
    set(${result} libboost-dev PARENT_SCOPE)
  endif()
endfunction()

# Call it before project(). Libraries cannot be looked for without a compiler, so the command names all of them.
function(paddock_wheel_require_compiler)
  if(NOT CMAKE_HOST_LINUX)
    message(FATAL_ERROR "paddock-client runs only on Linux.")
  endif()
  # Unless the user has set CXX, it names the compiler that built Python, which need not be installed.
  separate_arguments(names UNIX_COMMAND "$ENV{CXX}")
  if(NOT names)
    set(names c++ g++ clang++)
  endif()
  find_program(compiler NAMES ${CMAKE_CXX_COMPILER} ${names} NO_CACHE)
  if(NOT compiler AND NOT CMAKE_TOOLCHAIN_FILE)
    list(GET names 0 name)
    paddock_wheel_boost_package(boost)
    paddock_wheel_missing("the compiler ${name}" "${boost};libfmt-dev;libssl-dev;nlohmann-json3-dev"
      "Also install GCC 16 or clang 22; CXX selects the compiler. ")
  endif()
endfunction()

function(paddock_wheel_require_libraries)
  macro(require package version debian)
    find_package(${package} ${version} QUIET)
    if(NOT ${package}_FOUND)
      list(APPEND what "${package} ${version} or later")
      list(APPEND packages ${debian})
    endif()
  endmacro()
  paddock_wheel_boost_package(boost)
  require(Boost 1.81 ${boost})
  require(fmt 9 libfmt-dev)
  require(OpenSSL 3 libssl-dev)
  require(nlohmann_json 3 nlohmann-json3-dev)
  if(packages)
    paddock_wheel_missing("${what}" "${packages}")
  endif()
endfunction()

macro(paddock_wheel)
  include(PaddockConda)
  if(EXISTS "${PROJECT_SOURCE_DIR}/build/boost/include" AND NOT Boost_ROOT AND NOT DEFINED ENV{Boost_ROOT})
    set(Boost_ROOT "${PROJECT_SOURCE_DIR}/build/boost")  # unpacked by scripts/install-dependencies
  endif()
  paddock_wheel_require_libraries()

  # Ninja's default number of compilers can exhaust the memory of a container.
  execute_process(COMMAND "${PROJECT_SOURCE_DIR}/scripts/jobs" OUTPUT_VARIABLE jobs OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(jobs)
    set_property(GLOBAL PROPERTY JOB_POOLS compilers=${jobs})
    set(CMAKE_JOB_POOL_COMPILE compilers)
  endif()
  set(CMAKE_CXX_FLAGS_RELEASE "-O2 -fno-semantic-interposition -fstack-protector-strong -D_GLIBCXX_ASSERTIONS")
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  add_compile_options(-fsigned-char)
  include(PaddockEmbedded)
  add_subdirectory(client/python)

  # Libraries outside the system's directories, as in a conda environment, are loaded from where the build found them.
  set_target_properties(paddock_shared paddock_python PROPERTIES EXCLUDE_FROM_ALL OFF INSTALL_RPATH "$ORIGIN" INSTALL_RPATH_USE_LINK_PATH ON)
  install(TARGETS paddock_shared paddock_python LIBRARY DESTINATION paddock NAMELINK_SKIP)
  install(FILES LICENSE DESTINATION "${SKBUILD_METADATA_DIR}/licenses")
endmacro()
