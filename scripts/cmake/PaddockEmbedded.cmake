# Paddock as a part of another project, by add_subdirectory() or FetchContent: the client and its recipes, and neither the server
# nor a test. Nothing here changes a setting of that project, nor takes a name that it may have.
#
#   paddock::client     needs Boost, fmt and OpenSSL
#   paddock::recipes    needs nlohmann-json, too; without it there is none
#   paddock::paddock    the shared library; needs what paddock::recipes needs, and is built only if a target links it
include(PaddockConda)
find_package(Threads REQUIRED)
find_package(Boost 1.81 REQUIRED)
find_package(fmt REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(nlohmann_json QUIET)

# Kerberos needs only headers here: its libraries are loaded at run time.
set(PADDOCK_KERBEROS AUTO CACHE STRING "Kerberos logins: ON, OFF, or AUTO to support them if the headers are installed")
set_property(CACHE PADDOCK_KERBEROS PROPERTY STRINGS AUTO ON OFF)
string(TOUPPER "${PADDOCK_KERBEROS}" kerberos)
if(kerberos)
  try_compile(has_kerberos_headers SOURCE_FROM_CONTENT kerberos.cpp
    "#include <gssapi/gssapi_ext.h>\n#include <krb5.h>\n#include <sasl/sasl.h>\nint main() {}\n" NO_CACHE)
  if(NOT has_kerberos_headers)
    set(needed "the headers of MIT Kerberos and Cyrus SASL (libkrb5-dev and libsasl2-dev on Debian)")
    if(NOT kerberos STREQUAL "AUTO")
      message(FATAL_ERROR "PADDOCK_KERBEROS=${PADDOCK_KERBEROS} needs ${needed}")
    endif()
    message(STATUS "paddock::client is built without Kerberos, which needs ${needed}")
    set(kerberos OFF)
  endif()
endif()

# That project gets the same headers as from an installation.
include(PaddockHeaders)
set(includes "${PROJECT_BINARY_DIR}/public")
paddock_copy_headers("${PROJECT_SOURCE_DIR}" "${includes}/paddock")
list(TRANSFORM PADDOCK_PUBLIC_HEADERS PREPEND "${PROJECT_SOURCE_DIR}/" OUTPUT_VARIABLE originals)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${originals})

# Our own files find the originals before any directory that that project has given to include_directories().
function(paddock_embedded_options target)
  # That project may take warnings for errors; what is worth one here is found by this project's own build.
  target_compile_options(${target} PRIVATE -w "-iquote${PROJECT_SOURCE_DIR}")
endfunction()

# The files of a room are compiled as one: names in their anonymous namespaces are unique in a room, not beyond it.
function(paddock_embedded target)
  add_library(${target} STATIC)
  foreach(room IN LISTS ARGN)
    paddock_sources(sources "${room}")
    target_sources(${target} PRIVATE ${sources})
    set_source_files_properties(${sources} PROPERTIES UNITY_GROUP "${room}")
  endforeach()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP CXX_EXTENSIONS OFF
    CXX_SCAN_FOR_MODULES OFF POSITION_INDEPENDENT_CODE ON)
  target_compile_features(${target} PRIVATE cxx_std_23 INTERFACE cxx_std_20)
  paddock_embedded_options(${target})
endfunction()

set(recipes protocol/json protocol/services client/recipes)  # those that need nlohmann-json
set(rooms ${PADDOCK_CLIENT_ROOMS})
list(REMOVE_ITEM rooms ${recipes})
if(NOT kerberos)
  list(REMOVE_ITEM rooms protocol/gssapi)
endif()

paddock_embedded(paddock_client ${rooms})
if(NOT kerberos)
  target_compile_definitions(paddock_client PRIVATE PADDOCK_WITHOUT_KERBEROS)
endif()
target_include_directories(paddock_client SYSTEM INTERFACE "${includes}/paddock" "${includes}")
target_link_libraries(paddock_client PUBLIC Boost::headers fmt::fmt OpenSSL::SSL OpenSSL::Crypto Threads::Threads ${CMAKE_DL_LIBS})
add_library(paddock::client ALIAS paddock_client)

if(nlohmann_json_FOUND)
  paddock_embedded(paddock_recipes ${recipes})
  target_link_libraries(paddock_recipes PUBLIC paddock_client PRIVATE nlohmann_json::nlohmann_json)
  add_library(paddock::recipes ALIAS paddock_recipes)

  # The shared library reads profiles with the shell's parser.
  paddock_embedded(paddock_profiles protocol/config client/cli)
  target_link_libraries(paddock_profiles PRIVATE paddock_client)
  set_target_properties(paddock_profiles PROPERTIES EXCLUDE_FROM_ALL ON)

  include(PaddockSharedLibrary)
  paddock_shared_library(paddock_recipes paddock_profiles)
  paddock_embedded_options(paddock_shared)
  set_target_properties(paddock_shared PROPERTIES UNITY_BUILD ON EXCLUDE_FROM_ALL ON)
  add_library(paddock::paddock ALIAS paddock_shared)
else()
  message(STATUS "paddock::recipes and paddock::paddock are left out: they need nlohmann-json")
endif()
