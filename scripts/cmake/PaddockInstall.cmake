# cmake --install: the programs, and the libraries for C++ programs (docs/library.md). The libraries alone:
#
#   cmake --install build --component client --prefix /opt/paddock
#
# The component `client` is the sum of `shared` (libpaddock.so with its two headers) and `static` (paddock::client and
# paddock::recipes). The packages take these two.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

# install(ARGN) for the component `client`, and again for its `part`.
function(paddock_install_library part)
  install(${ARGN} COMPONENT client)
  install(${ARGN} COMPONENT ${part} EXCLUDE_FROM_ALL)
endfunction()

set(package "${CMAKE_INSTALL_LIBDIR}/cmake/paddock")
set(headers "${CMAKE_INSTALL_INCLUDEDIR}/paddock")

install(TARGETS paddock_shared EXPORT paddock-shared LIBRARY COMPONENT client INCLUDES DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
install(TARGETS paddock_shared LIBRARY COMPONENT shared EXCLUDE_FROM_ALL)
paddock_install_library(shared EXPORT paddock-shared FILE paddock-shared.cmake NAMESPACE paddock:: DESTINATION "${package}")
paddock_install_library(shared FILES client/facade/headers/paddock/paddock.h client/facade/headers/paddock/testing.h
  DESTINATION "${headers}")
# The file finds the prefix from its own place, so that `--prefix` and the archive work.
file(RELATIVE_PATH includes_from_libdir "${CMAKE_INSTALL_FULL_LIBDIR}" "${CMAKE_INSTALL_FULL_INCLUDEDIR}")
configure_file("${CMAKE_CURRENT_LIST_DIR}/paddock.pc.in" paddock.pc @ONLY)
paddock_install_library(shared FILES "${CMAKE_BINARY_DIR}/paddock.pc" DESTINATION "${CMAKE_INSTALL_LIBDIR}/pkgconfig")

set(exported paddock_asio ${PADDOCK_CLIENT_ROOMS})
list(TRANSFORM exported REPLACE "/" "_")
# The targets pass on no macro of Boost, because it would apply to all files of a user's target.
target_compile_features(paddock_asio PUBLIC $<INSTALL_INTERFACE:cxx_std_20>)
set_target_properties(paddock_asio PROPERTIES EXPORT_NAME asio)
set_target_properties(client_recipes PROPERTIES EXPORT_NAME recipes)
# The names of rooms are none for /usr/lib.
install(TARGETS ${exported} EXPORT paddock
  ARCHIVE DESTINATION "${CMAKE_INSTALL_LIBDIR}/paddock" COMPONENT client
  INCLUDES DESTINATION "${headers}" "${CMAKE_INSTALL_INCLUDEDIR}")
install(TARGETS ${exported} ARCHIVE DESTINATION "${CMAKE_INSTALL_LIBDIR}/paddock" COMPONENT static EXCLUDE_FROM_ALL)
paddock_install_library(static EXPORT paddock FILE paddock-targets.cmake NAMESPACE paddock:: DESTINATION "${package}")
file(CONFIGURE OUTPUT install-headers.cmake @ONLY CONTENT [[
cmake_policy(VERSION 3.25)
include("@CMAKE_CURRENT_LIST_DIR@/PaddockHeaders.cmake")
# file(INSTALL) sets the permissions and fills the manifest. The copies with relative includes then replace the contents.
get_filename_component(paddock_prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
get_filename_component(paddock_headers "@headers@" ABSOLUTE BASE_DIR "${paddock_prefix}")
foreach(paddock_header IN LISTS PADDOCK_PUBLIC_HEADERS)
  get_filename_component(paddock_folder "${paddock_header}" DIRECTORY)
  file(INSTALL "@CMAKE_SOURCE_DIR@/${paddock_header}" DESTINATION "${paddock_headers}/${paddock_folder}")
endforeach()
paddock_copy_headers("@CMAKE_SOURCE_DIR@" "$ENV{DESTDIR}${paddock_headers}")
]])
paddock_install_library(static SCRIPT "${CMAKE_BINARY_DIR}/install-headers.cmake")

configure_package_config_file("${CMAKE_SOURCE_DIR}/scripts/cmake/paddock-config.cmake.in"
  "${CMAKE_BINARY_DIR}/paddock-config.cmake" INSTALL_DESTINATION "${package}")
# What the manual shows keeps compiling, so a request for an earlier minor version is satisfied.
write_basic_package_version_file("${CMAKE_BINARY_DIR}/paddock-config-version.cmake"
  COMPATIBILITY SameMajorVersion)
paddock_install_library(shared FILES "${CMAKE_BINARY_DIR}/paddock-config.cmake" "${CMAKE_BINARY_DIR}/paddock-config-version.cmake"
  "${CMAKE_CURRENT_LIST_DIR}/PaddockConda.cmake" DESTINATION "${package}")

# Beside the programs their counterparts of ZooKeeper's scripts, which are in nobody's PATH unless it is said: they bear the same
# names. What each component is for: `server` paddockd, `shell` paddock, `sample` a configuration to begin with.
set(shared "${CMAKE_INSTALL_DATADIR}/paddock")
if(TARGET paddockd)
  install(TARGETS paddockd RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}" COMPONENT server)
  # Under this name paddockd takes etcd's flags. It stays outside of the PATH, where it could hide a real etcd.
  file(RELATIVE_PATH server_link "${CMAKE_INSTALL_FULL_LIBEXECDIR}/paddock" "${CMAKE_INSTALL_FULL_BINDIR}/paddockd")
  file(MAKE_DIRECTORY "${CMAKE_BINARY_DIR}/libexec")
  file(CREATE_LINK "${server_link}" "${CMAKE_BINARY_DIR}/libexec/etcd" SYMBOLIC)
  install(FILES "${CMAKE_BINARY_DIR}/libexec/etcd" DESTINATION "${CMAKE_INSTALL_LIBEXECDIR}/paddock" COMPONENT server)
  foreach(script zkServer.sh zkServer-initialize.sh zkCleanup.sh)
    install(PROGRAMS "${CMAKE_SOURCE_DIR}/scripts/bin/${script}" DESTINATION "${shared}/bin" COMPONENT server)
  endforeach()
  install(DIRECTORY "${CMAKE_SOURCE_DIR}/conf/monitoring" DESTINATION "${shared}" COMPONENT server)
  install(FILES "${CMAKE_SOURCE_DIR}/conf/zoo.cfg" RENAME zoo_sample.cfg DESTINATION "${shared}/conf" COMPONENT sample)
endif()
if(TARGET paddock)
  install(TARGETS paddock RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}" COMPONENT shell)
  install(PROGRAMS "${CMAKE_SOURCE_DIR}/scripts/bin/zkCli.sh" DESTINATION "${shared}/bin" COMPONENT shell)
  install(FILES "${CMAKE_SOURCE_DIR}/scripts/bin/zkEnv.sh" DESTINATION "${shared}/bin" COMPONENT shell)
  # Messages cite pages of the manual, such as docs/troubleshooting.md. The server's package depends on this one.
  install(FILES "${CMAKE_SOURCE_DIR}/README.md" DESTINATION "${CMAKE_INSTALL_DATADIR}/doc/paddock" COMPONENT shell)
  install(DIRECTORY "${CMAKE_SOURCE_DIR}/docs" DESTINATION "${CMAKE_INSTALL_DATADIR}/doc/paddock" COMPONENT shell)
  # It exists only after scripts/site, which no build runs.
  install(DIRECTORY "${CMAKE_BINARY_DIR}/site" DESTINATION "${CMAKE_INSTALL_DATADIR}/doc/paddock" COMPONENT shell OPTIONAL)
endif()

foreach(package server/paddockd shell/paddock)
  cmake_path(GET package PARENT_PATH component)
  cmake_path(GET package FILENAME name)
  install(FILES "${CMAKE_SOURCE_DIR}/LICENSE" RENAME copyright DESTINATION "${CMAKE_INSTALL_DATADIR}/doc/${name}" COMPONENT ${component})
endforeach()
paddock_install_library(shared FILES LICENSE RENAME copyright DESTINATION "${CMAKE_INSTALL_DATADIR}/doc/libpaddock")
paddock_install_library(static FILES LICENSE RENAME copyright DESTINATION "${CMAKE_INSTALL_DATADIR}/doc/libpaddock-dev")
