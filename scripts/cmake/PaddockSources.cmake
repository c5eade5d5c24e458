# paddock_sources(result folder): the .cpp files of a room, in its folder and in the folders inside it. A file that does
# not belong there should not be there. The rooms of the client library, server/admin and server/config have no folders: a
# folder inside one is another room, except for client/connection. Files are sorted by name, whatever their folder, so a file that
# changes its folder stays in its unity unit.
function(paddock_sources result folder)
  set(patterns "${PROJECT_SOURCE_DIR}/${folder}/*.cpp")
  if(NOT folder IN_LIST PADDOCK_CLIENT_ROOMS AND NOT folder MATCHES "^server/(admin|config|etcd_entry)$")
    list(APPEND patterns "${PROJECT_SOURCE_DIR}/${folder}/*/*.cpp")
  elseif(folder STREQUAL "client")
    list(APPEND patterns "${PROJECT_SOURCE_DIR}/client/connection/*.cpp")
  endif()
  file(GLOB found CONFIGURE_DEPENDS ${patterns})
  list(FILTER found EXCLUDE REGEX "/${folder}/port/[^/]*$")  # the I/O of a front end is a room of its own
  if(folder STREQUAL "server/replica")
    list(FILTER found EXCLUDE REGEX "/server/replica/api/[^/]*$")  # and so is the replica's interface to them
  endif()
  list(SORT found COMPARE FILE_BASENAME)
  set(${result} ${found} PARENT_SCOPE)
endfunction()

# What a program with the client needs, in the order of their arrows.
set(PADDOCK_CLIENT_ROOMS protocol/base protocol/certs protocol/errands protocol/jute protocol/client protocol/sasl protocol/gssapi
  protocol/json protocol/services client/session client client/recipes)
