# The headers of the static libraries that other projects get: those that the manual needs, and all that they include.
#
# In this tree, headers include each other by their path from the root, as in "client/client.h". A project that has a file of
# that name would shadow ours. The copies for other projects therefore use relative paths, which the compiler tries first.

# Sets `result` to the files of this tree that `header` includes.
function(paddock_includes_of header result)
  file(STRINGS "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/../../${header}" lines REGEX "^#include \"" ENCODING UTF-8)
  list(TRANSFORM lines REPLACE "^#include \"([^\"]+)\".*" "\\1")
  set(${result} "${lines}" PARENT_SCOPE)
endfunction()

# Sets `result` to the headers in ARGN and all that they include, directly or not.
function(paddock_with_includes result)
  set(found "")
  set(pending ${ARGN})
  while(pending)
    list(POP_FRONT pending header)
    if(NOT header IN_LIST found)
      list(APPEND found "${header}")
      paddock_includes_of("${header}" included)
      list(APPEND pending ${included})
    endif()
  endwhile()
  set(${result} ${found} PARENT_SCOPE)
endfunction()

paddock_with_includes(PADDOCK_PUBLIC_HEADERS client/blocking_changes.h client/digest_login.h client/kerberos_login.h
  client/recipes/blocking.h client/tls_transport.h)

# Copies the public headers from the tree `root` to `destination`. Leaves a file alone if it is up to date.
function(paddock_copy_headers root destination)
  foreach(header IN LISTS PADDOCK_PUBLIC_HEADERS)
    file(READ "${root}/${header}" text)
    get_filename_component(folder "${root}/${header}" DIRECTORY)
    paddock_includes_of("${header}" includes)
    foreach(included IN LISTS includes)
      file(RELATIVE_PATH relative "${folder}" "${root}/${included}")
      string(REPLACE "\n#include \"${included}\"" "\n#include \"${relative}\"" text "${text}")
    endforeach()
    set(copy "${destination}/${header}")
    set(present "")
    if(EXISTS "${copy}")
      file(READ "${copy}" present)
    endif()
    if(NOT present STREQUAL text)
      file(WRITE "${copy}" "${text}")
    endif()
  endforeach()
endfunction()
