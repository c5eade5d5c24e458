# Refuses a compiler that is too old. Include this file after project().
#
# The packages must run with the libstdc++ of the distribution, so their presets use its compiler, whatever the version.
set(oldest_compiler_GNU 16)
set(oldest_compiler_Clang 22)
if(NOT PADDOCK_DISTRIBUTION_COMPILER AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${oldest_compiler_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "Paddock needs GCC ${oldest_compiler_GNU} or clang ${oldest_compiler_Clang}, or a later version, but "
    "${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}. Set CXX to a newer compiler, or use the conda environment in "
    "conf/environment.yml (docs/installing.md). If ${CMAKE_BINARY_DIR} has been built before, delete it first.")
endif()
