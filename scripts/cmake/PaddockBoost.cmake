# Finds Boost 1.81 or later: the one that Boost_ROOT names, the copy that scripts/install-dependencies unpacks on a
# machine with an older Boost, or the system's.
set(private_boost "${PROJECT_SOURCE_DIR}/build/boost")
if(EXISTS "${private_boost}/include/boost/version.hpp" AND NOT Boost_ROOT AND NOT DEFINED ENV{Boost_ROOT})
  set(Boost_ROOT "${private_boost}")
  set(Boost_USE_STATIC_LIBS ON)  # the programs must not depend on the build directory
endif()
find_package(Boost 1.81 QUIET)
if(Boost_FOUND AND Boost_VERSION VERSION_GREATER_EQUAL 1.82)
  find_package(Boost 1.81 QUIET COMPONENTS url)  # a compiled library since 1.82
endif()
if(NOT Boost_FOUND)
  paddock_missing("Boost 1.81 or later, with Boost.URL" "libboost-url-dev, or libboost1.81-dev on Debian 12")
  return()
endif()

# Targets that include a Boost header without linking Boost::headers would otherwise get the system's older copy.
get_target_property(PADDOCK_BOOST_INCLUDE Boost::headers INTERFACE_INCLUDE_DIRECTORIES)
if(PADDOCK_BOOST_INCLUDE IN_LIST CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES)
  return()
endif()
include_directories(SYSTEM "${PADDOCK_BOOST_INCLUDE}")

# Some tests compile programs against the client library. They need the same Boost.
if(Boost_ROOT)
  file(CONFIGURE OUTPUT boost-for-tests.cmake @ONLY CONTENT [[
set(ENV{Boost_ROOT} "@Boost_ROOT@")
set(ENV{CPLUS_INCLUDE_PATH} "@PADDOCK_BOOST_INCLUDE@")
]])
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES "${PROJECT_BINARY_DIR}/boost-for-tests.cmake")
endif()
