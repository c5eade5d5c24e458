# cpack runs this on the staged packages. It gives their documents the form that Debian's policy requires, which an archive or
# `cmake --install` does not want: a copyright file that refers to the common licenses, a changelog, and compressed manual pages.
string(TIMESTAMP now "%a, %d %b %Y %H:%M:%S +0000" UTC)
file(GLOB copyrights "${CPACK_TEMPORARY_DIRECTORY}/*/usr/share/doc/*/copyright")
file(GLOB uncompressed "${CPACK_TEMPORARY_DIRECTORY}/*/usr/share/man/man1/*.1")
foreach(copyright IN LISTS copyrights)
  cmake_path(GET copyright PARENT_PATH directory)
  cmake_path(GET directory FILENAME package)
  file(COPY_FILE "${CMAKE_CURRENT_LIST_DIR}/../../conf/debian/copyright" "${copyright}")
  file(WRITE "${directory}/changelog.Debian" "${package} (${CPACK_PACKAGE_VERSION}-${CPACK_DEBIAN_PACKAGE_RELEASE}) unstable; urgency=medium

  * See /usr/share/doc/paddock/docs/release-notes.md in the package paddock.

 -- ${CPACK_PACKAGE_CONTACT}  ${now}
")
  file(CHMOD "${copyright}" "${directory}/changelog.Debian" PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
  list(APPEND uncompressed "${directory}/changelog.Debian")
endforeach()
execute_process(COMMAND gzip -9n ${uncompressed} COMMAND_ERROR_IS_FATAL ANY)
