cmake_minimum_required(VERSION 4.4)
if(PADDOCK_WHEEL)  # set by client/python/pyproject.toml
  include(scripts/cmake/PaddockWheel.cmake)
  paddock_wheel_require_compiler()
endif()
project(paddock VERSION 0.9.0 LANGUAGES CXX)

list(APPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/scripts/cmake")
include(PaddockCompiler)    # the oldest compilers
include(PaddockSteadyWaits) # timeouts on the monotonic clock
include(PaddockSources)     # paddock_sources(): a room's files
if(NOT PROJECT_IS_TOP_LEVEL)
  include(PaddockEmbedded)  # the client alone, for another project
  return()
elseif(PADDOCK_WHEEL)
  paddock_wheel()           # the library alone, for pip
  return()
endif()

# git and the linters ignore a build directory of any name.
if(NOT EXISTS "${CMAKE_BINARY_DIR}/.gitignore")
  file(WRITE "${CMAKE_BINARY_DIR}/.gitignore" "*\n")
endif()

option(PADDOCK_TESTS "Build the tests; needs Catch2" ON)
option(PADDOCK_WERROR "Treat compiler warnings as errors, as CI does" OFF)
option(PADDOCK_FUZZ "Build the libFuzzer targets too (clang, with PADDOCK_SANITIZE)" OFF)
include(PaddockToolchain)   # language level, warnings, sanitizers, ccache
include(PaddockProfile)     # profile-guided optimization
include(PaddockRoom)        # paddock_room(): one target per room, arrows enforced
include(PaddockPage)        # paddock_page(): files of a web page, in a room's library
include(PaddockTest)        # paddock_test(): one Catch2 program per room

include(PaddockDependencies)

# Everything that includes Asio shares one compilation of its code and one precompiled header.
add_library(paddock_asio STATIC scripts/cmake/asio_impl.cpp scripts/cmake/asio_ssl_impl.cpp scripts/cmake/beast_impl.cpp)
target_link_libraries(paddock_asio PUBLIC Boost::headers OpenSSL::SSL Threads::Threads fmt::fmt)
paddock_pch(paddock_pch_asio HEADERS <boost/asio.hpp> LINKS paddock_asio)

enable_testing()
add_subdirectory(protocol)
add_subdirectory(znode)
if(CMAKE_BUILD_TYPE MATCHES "^(Draft|Debugger)$" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
  # At -O0, g++ 14 rejects the constant arguments of SSE intrinsics after it has loaded a precompiled header.
  set_source_files_properties(znode/digests/crc32.cpp TARGET_DIRECTORY znode
    PROPERTIES SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
endif()
add_subdirectory(server)
add_subdirectory(client)
# For the wheel, which uses the machine's libstdc++.
add_library(paddock_assertion_failure OBJECT scripts/cmake/assertion_failure.cpp)
foreach(binary paddockd paddock paddock_shared paddock_python)
  target_sources(${binary} PRIVATE $<TARGET_OBJECTS:paddock_assertion_failure>)
endforeach()
# Every write passes through these modules.
set(write_path protocol_quorum protocol_txn znode server_zab server_replica server_zookeeper)
if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set_property(TARGET ${write_path} APPEND PROPERTY COMPILE_OPTIONS "SHELL:-mllvm -inline-threshold=700")
elseif(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # Their units exhaust gcc's default budget for inlining, which leaves calls even
  # for the loads of a hash function. A precompiled header restores the parameters that it was built with, so they have their own.
  paddock_pch(paddock_pch_write_path LINKS fmt::fmt)
  set_property(TARGET ${write_path} PROPERTY PRECOMPILE_HEADERS_REUSE_FROM paddock_pch_write_path)
  set_property(TARGET ${write_path} paddock_pch_write_path APPEND PROPERTY COMPILE_OPTIONS
    --param=inline-unit-growth=100 --param=early-inlining-insns=14)
endif()
include(PaddockQuickBuild)
paddock_finish_profile()
if(PADDOCK_TESTS AND (BUILD_TESTING OR NOT DEFINED BUILD_TESTING))
  add_subdirectory(tests)
endif()
include(PaddockInputs)       # rebuilds after an upgrade of the system
include(PaddockInstall)      # cmake --install
include(PaddockPackages)     # scripts/package
