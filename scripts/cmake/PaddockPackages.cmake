# Debian packages, which scripts/package has cpack make. Each has the name of its program:
#   paddockd        the server, as a service
#   paddock         the shell
#   libpaddock      the shared library with its two headers, which needs no Boost
#   libpaddock-dev  the static libraries with their headers
include(PaddockSharedLibrary)  # PADDOCK_SOVERSION
set(debian "${CMAKE_SOURCE_DIR}/conf/debian")
function(paddock_system_file file destination)  # ARGN: RENAME name
  install(FILES "${file}" DESTINATION "${destination}" ${ARGN} COMPONENT system EXCLUDE_FROM_ALL)
endfunction()
paddock_system_file("${CMAKE_SOURCE_DIR}/conf/zoo.cfg" /etc/paddock)
paddock_system_file("${debian}/paddockd.service" /lib/systemd/system)
paddock_system_file("${debian}/paddock-backup.service" /lib/systemd/system)
paddock_system_file("${debian}/paddock-backup.timer" /lib/systemd/system)
paddock_system_file("${debian}/logrotate" /etc/logrotate.d RENAME paddock)
paddock_system_file("${debian}/needrestart" /etc/needrestart/conf.d RENAME paddock.conf)
# Where zkServer.sh looks for its configuration and writes its log.
install(CODE "set(shared \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_DATADIR}/paddock\")
  file(MAKE_DIRECTORY \"\${shared}\")
  file(CREATE_LINK /etc/paddock \"\${shared}/conf\" SYMBOLIC)
  file(CREATE_LINK /var/log/paddock \"\${shared}/logs\" SYMBOLIC)" COMPONENT system EXCLUDE_FROM_ALL)
set(CPACK_PACKAGE_NAME paddock)
set(CPACK_PACKAGE_VENDOR Paddock)
set(CPACK_PACKAGE_CONTACT "Paddock <paddock@localhost>")
set(CPACK_SET_DESTDIR ON)  # for what lies outside of /usr
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_DEBIAN_DEBUGINFO_PACKAGE ON)  # strips the programs, and keeps their symbols in *-dbgsym_*.ddeb
set(CPACK_COMPONENTS_ALL server system shell shared static)
set(CPACK_COMPONENTS_GROUPING ONE_PER_GROUP)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_PRE_BUILD_SCRIPTS "${CMAKE_CURRENT_LIST_DIR}/PaddockDebianDocuments.cmake")

set(CPACK_DEBIAN_SERVER_PACKAGE_NAME paddockd)
set(CPACK_DEBIAN_SERVER_PACKAGE_SECTION net)
set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS "paddock, passwd")
set(CPACK_DEBIAN_SERVER_PACKAGE_SUGGESTS "logrotate")
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA
  "${debian}/postinst;${debian}/prerm;${debian}/postrm;${debian}/conffiles")
set(CPACK_DEBIAN_SERVER_DESCRIPTION "coordination server that ZooKeeper's clients use unchanged
The same client protocol and the same zoo.cfg as Apache ZooKeeper, without a JVM.
Its servers form ensembles among themselves and with ZooKeeper's.")

set(CPACK_DEBIAN_SHELL_PACKAGE_NAME paddock)
set(CPACK_DEBIAN_SHELL_PACKAGE_SECTION net)
set(CPACK_DEBIAN_SHELL_DESCRIPTION "shell for Paddock and every other ZooKeeper-compatible server
Commands of zkCli and more: copies, searches, watches, the health of an ensemble,
locks for scripts, and what a stopped server has stored.")

set(CPACK_DEBIAN_SHARED_LIBRARY_PACKAGE_NAME libpaddock)
set(CPACK_DEBIAN_SHARED_LIBRARY_PACKAGE_SECTION libs)
# Up to 0.2.0, libpaddock-dev had the CMake package.
set(CPACK_DEBIAN_SHARED_LIBRARY_PACKAGE_REPLACES libpaddock-dev)
set(control "${CMAKE_BINARY_DIR}/debian")
file(CONFIGURE OUTPUT "${control}/shlibs" CONTENT "libpaddock ${PADDOCK_SOVERSION} libpaddock (>= ${PROJECT_VERSION})\n")
set(CPACK_DEBIAN_SHARED_LIBRARY_PACKAGE_CONTROL_EXTRA "${control}/shlibs")
set(CPACK_DEBIAN_SHARED_LIBRARY_DESCRIPTION "C++ library for locks, elections and settings on ZooKeeper-compatible servers
The shared library, <paddock/paddock.h>, <paddock/testing.h>, and files for
pkg-config and CMake. It needs no Boost.")

set(CPACK_DEBIAN_LIBRARY_PACKAGE_NAME libpaddock-dev)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_DEPENDS "libpaddock (>= ${PROJECT_VERSION}), libboost${Boost_VERSION_MAJOR}.${Boost_VERSION_MINOR}-dev, libfmt-dev, libssl-dev, zlib1g-dev")
set(CPACK_DEBIAN_LIBRARY_DESCRIPTION "C++ client of ZooKeeper-compatible servers, with recipes
Headers and static libraries: find_package(paddock) gives
paddock::client and paddock::recipes.")

include(CPack)
cpack_add_component_group(server)
cpack_add_component_group(shell)
cpack_add_component_group(shared_library)
cpack_add_component_group(library)
cpack_add_component(server GROUP server)
cpack_add_component(system GROUP server)
cpack_add_component(shell GROUP shell)
cpack_add_component(shared GROUP shared_library)
cpack_add_component(static GROUP library)
