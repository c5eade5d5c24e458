# CMake searches /usr before an active conda environment. The environment's compiler has its own C library and cannot use the
# headers in /usr/include, so its prefix must come first. The installed package includes this file too.
get_filename_component(paddock_compiler_prefix "${CMAKE_CXX_COMPILER}/../.." ABSOLUTE)
if(IS_DIRECTORY "${paddock_compiler_prefix}/conda-meta")
  list(APPEND CMAKE_PREFIX_PATH "${paddock_compiler_prefix}")
endif()
unset(paddock_compiler_prefix)
