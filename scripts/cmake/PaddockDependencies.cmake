# Finds every library that the programs and their tests need, and lists all missing ones in one error.
# Only ldns is optional. PADDOCK_HAS_DNS says whether the server gets its DNS port.
set(PADDOCK_DNS AUTO CACHE STRING "The DNS port of service discovery: ON, OFF, or AUTO to build it if ldns is installed")
set_property(CACHE PADDOCK_DNS PROPERTY STRINGS AUTO ON OFF)
string(TOUPPER "${PADDOCK_DNS}" dns)
if(NOT dns MATCHES "^(AUTO|ON|OFF)$")
  message(FATAL_ERROR "PADDOCK_DNS must be ON, OFF or AUTO, not '${PADDOCK_DNS}'")
endif()

include(PaddockConda)

# CMake prefers the prefixes in PATH to /usr. It would combine the fmt of conda's base environment with the system's spdlog,
# which was built with another fmt. So a conda environment is used only if it has the compiler or is in CMAKE_PREFIX_PATH.
function(paddock_ignore_other_conda_environments)
  string(REPLACE ":" ";" directories "$ENV{PATH}")
  string(REPLACE ":" ";" requested "${CMAKE_PREFIX_PATH};$ENV{CMAKE_PREFIX_PATH}")
  list(TRANSFORM requested REPLACE "/+$" "")
  foreach(directory IN LISTS directories)
    get_filename_component(prefix "${directory}/.." ABSOLUTE)
    if(IS_DIRECTORY "${prefix}/conda-meta" AND NOT prefix IN_LIST requested)
      list(APPEND CMAKE_IGNORE_PREFIX_PATH "${prefix}")
    endif()
  endforeach()
  return(PROPAGATE CMAKE_IGNORE_PREFIX_PATH)
endfunction()
paddock_ignore_other_conda_environments()

set(missing_dependencies "")

macro(paddock_missing name debian)
  string(APPEND missing_dependencies "  ${name} (Debian: ${debian})\n")
endmacro()

# A library with a CMake package. ARGN: the oldest version.
macro(paddock_require_package package debian)
  find_package(${package} ${ARGN} QUIET)
  if(NOT ${package}_FOUND AND ${ARGC} GREATER 2)
    paddock_missing("${package} ${ARGN} or later" ${debian})
  elseif(NOT ${package}_FOUND)
    paddock_missing(${package} ${debian})
  endif()
endmacro()

# Makes a header, and the LIBRARY that targets link by name, available to all targets. Searches CMAKE_PREFIX_PATH, the
# compiler's own directories and FALLBACK. It omits CMake's system directories, because /usr/include would break a compiler
# that has its own C library.
function(paddock_find_files result header)
  cmake_parse_arguments(ARG "" "LIBRARY;FALLBACK" "" ${ARGN})
  set(${result} FALSE PARENT_SCOPE)
  set(scope NO_CACHE NO_CMAKE_SYSTEM_PATH NO_SYSTEM_ENVIRONMENT_PATH CMAKE_FIND_ROOT_PATH_BOTH)
  string(REGEX REPLACE "[<>]" "" header "${header}")
  find_path(include_directory ${header} PATHS ${CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES} ${ARG_FALLBACK} ${scope})
  if(NOT include_directory)
    return()
  endif()
  string(REGEX REPLACE "/$" "" include_directory "${include_directory}")
  if(ARG_LIBRARY)
    find_library(library_file ${ARG_LIBRARY} PATHS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES} "${include_directory}/../lib" ${scope})
    if(NOT library_file)
      return()
    endif()
    cmake_path(GET library_file PARENT_PATH library_directory)
    if(NOT library_directory IN_LIST CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES)
      link_directories("${library_directory}")
    endif()
  endif()
  if(NOT include_directory IN_LIST CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES)
    include_directories(SYSTEM "${include_directory}")
  endif()
  set(${result} TRUE PARENT_SCOPE)
endfunction()

macro(paddock_require_files name debian)
  paddock_find_files(has_files ${ARGN})
  if(NOT has_files)
    paddock_missing("${name}" ${debian})
  endif()
endmacro()

find_package(Threads REQUIRED)  # part of the C library
include(PaddockBoost)
paddock_require_package(fmt libfmt-dev)
paddock_require_package(leveldb libleveldb-dev)
paddock_require_package(nlohmann_json nlohmann-json3-dev)
paddock_require_package(OpenSSL libssl-dev 3)
paddock_require_package(spdlog libspdlog-dev)
paddock_require_package(ZLIB zlib1g-dev)
paddock_require_files("Cyrus SASL" libsasl2-dev <sasl/sasl.h>)
paddock_require_files(libedit libedit-dev <histedit.h> LIBRARY edit)
paddock_require_files(libseccomp libseccomp-dev <seccomp.h> LIBRARY seccomp)
paddock_require_files(libxcrypt libcrypt-dev <crypt.h> LIBRARY crypt)
paddock_require_files(libyaml libyaml-dev <yaml.h> LIBRARY yaml)
paddock_require_files("MIT Kerberos" libkrb5-dev <gssapi/gssapi_ext.h>)
paddock_require_files(nghttp2 libnghttp2-dev <nghttp2/nghttp2.h> LIBRARY nghttp2)
paddock_require_files("protozero 1.7 or later, which scripts/install-dependencies can download" libprotozero-dev
  <protozero/buffer_string.hpp> FALLBACK "${PROJECT_SOURCE_DIR}/build/protozero/include")
# By name, because the flags of its pkg-config file would not match the precompiled headers. The shared library loads Abseil itself.
paddock_require_files(RE2 libre2-dev <re2/re2.h> LIBRARY re2)
paddock_require_files(Snappy libsnappy-dev <snappy.h> LIBRARY snappy)
paddock_require_files(xxHash libxxhash-dev <xxhash.h>)

if(PADDOCK_TESTS AND (BUILD_TESTING OR NOT DEFINED BUILD_TESTING))
  find_package(Catch2 QUIET)  # a request for 2.13 would reject version 3
  if(NOT Catch2_FOUND OR Catch2_VERSION VERSION_LESS 2.13)
    paddock_missing("Catch2 2.13 or later, unless PADDOCK_TESTS is OFF" catch2)
  endif()
endif()

set(PADDOCK_HAS_DNS FALSE)
if(dns)
  paddock_find_files(PADDOCK_HAS_DNS <ldns/ldns.h> LIBRARY ldns)
endif()
if(NOT PADDOCK_HAS_DNS AND dns STREQUAL "ON")
  paddock_missing("ldns, because PADDOCK_DNS is ON" libldns-dev)
elseif(NOT PADDOCK_HAS_DNS AND dns STREQUAL "AUTO")
  message(NOTICE "ldns was not found, so this build leaves out the DNS port of service discovery.")
endif()

if(missing_dependencies)
  message(FATAL_ERROR "The development files of these libraries are missing:\n${missing_dependencies}"
    "Install them, add their prefixes to CMAKE_PREFIX_PATH, or use the conda environment in conf/environment.yml, "
    "which needs no root. See docs/installing.md.")
endif()
