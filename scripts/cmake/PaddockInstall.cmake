# cmake --install: the programs, and what others need to write programs with the client: after
# find_package(paddock) there are paddock::client and paddock::recipes (docs/client.md). The client alone:
#
#   cmake --install build --component client --prefix /opt/paddock
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(package "${CMAKE_INSTALL_LIBDIR}/cmake/paddock")
set(exported paddock_asio)
foreach(room IN LISTS PADDOCK_CLIENT_ROOMS)
  string(REPLACE "/" "_" target "${room}")
  list(APPEND exported ${target})
  file(GLOB headers CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/${room}/*.h")
  install(FILES ${headers} DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}/paddock/${room}" COMPONENT client)
endforeach()

# What the libraries were compiled with and their users have to be too.
target_compile_features(paddock_asio PUBLIC $<INSTALL_INTERFACE:cxx_std_20>)
target_compile_definitions(paddock_asio
  PUBLIC $<INSTALL_INTERFACE:BOOST_ASIO_SEPARATE_COMPILATION> $<INSTALL_INTERFACE:BOOST_ASIO_NO_DEPRECATED>)
set_target_properties(paddock_asio PROPERTIES EXPORT_NAME asio)
set_target_properties(client_recipes PROPERTIES EXPORT_NAME recipes)
# The names of rooms are none for /usr/lib.
install(TARGETS ${exported} EXPORT paddock
  ARCHIVE DESTINATION "${CMAKE_INSTALL_LIBDIR}/paddock" COMPONENT client
  INCLUDES DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}/paddock")
install(EXPORT paddock FILE paddock-targets.cmake NAMESPACE paddock:: DESTINATION "${package}" COMPONENT client)

configure_package_config_file("${CMAKE_SOURCE_DIR}/scripts/cmake/paddock-config.cmake.in"
  "${CMAKE_BINARY_DIR}/paddock-config.cmake" INSTALL_DESTINATION "${package}")
# Releases only add to the interface, so a request for an earlier minor version is satisfied.
write_basic_package_version_file("${CMAKE_BINARY_DIR}/paddock-config-version.cmake"
  COMPATIBILITY SameMajorVersion)
install(FILES "${CMAKE_BINARY_DIR}/paddock-config.cmake" "${CMAKE_BINARY_DIR}/paddock-config-version.cmake"
  "${CMAKE_CURRENT_LIST_DIR}/PaddockConda.cmake" DESTINATION "${package}" COMPONENT client)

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
endif()

foreach(package server/paddockd shell/paddock client/libpaddock-dev)
  cmake_path(GET package PARENT_PATH component)
  cmake_path(GET package FILENAME name)
  install(FILES "${CMAKE_SOURCE_DIR}/LICENSE" RENAME copyright DESTINATION "${CMAKE_INSTALL_DATADIR}/doc/${name}" COMPONENT ${component})
endforeach()
