# Rebuilds after the compiler, a system header or a library has changed, whatever its modification time.
#
# Package managers install files with their original times, so Ninja takes an upgraded header for older than the objects. clang then
# rejects its precompiled headers, and g++ silently keeps the old code. Therefore every object depends on one stamp, which the
# script check_inputs touches when checksums differ. ccache compares contents, so it supplies the objects that are not affected.
#
# Include this file after all targets are defined. It needs Ninja, which all presets use.
if(NOT CMAKE_GENERATOR STREQUAL "Ninja")
  return()
endif()

function(paddock_depend_on_stamp directory stamp)
  get_directory_property(targets DIRECTORY "${directory}" BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    get_property(sources TARGET ${target} PROPERTY SOURCES)
    list(FILTER sources INCLUDE REGEX "\\.cpp$")
    list(TRANSFORM sources PREPEND "${directory}/" REGEX "^[^/]")
    # CMake generates the sources of unity builds and precompiled headers, and they inherit no properties.
    get_target_property(binary_directory ${target} BINARY_DIR)
    list(LENGTH sources most_units)
    foreach(unit RANGE ${most_units})
      list(APPEND sources "${binary_directory}/CMakeFiles/${target}.dir/Unity/unity_${unit}_cxx.cxx")
    endforeach()
    list(APPEND sources "${binary_directory}/CMakeFiles/${target}.dir/cmake_pch.hxx.cxx")
    set_property(SOURCE ${sources} TARGET_DIRECTORY ${target} APPEND PROPERTY OBJECT_DEPENDS "${stamp}")
  endforeach()
  get_directory_property(children DIRECTORY "${directory}" SUBDIRECTORIES)
  foreach(child IN LISTS children)
    paddock_depend_on_stamp("${child}" "${stamp}")
  endforeach()
endfunction()

paddock_depend_on_stamp("${CMAKE_SOURCE_DIR}" "${CMAKE_BINARY_DIR}/inputs/stamp")
add_custom_target(check_inputs BYPRODUCTS inputs/stamp COMMENT "Checking the compiler, headers and libraries" VERBATIM
  COMMAND "${CMAKE_CURRENT_LIST_DIR}/check_inputs" "${CMAKE_SOURCE_DIR}" "${CMAKE_MAKE_PROGRAM}" "${CMAKE_CXX_COMPILER}"
    ${CMAKE_CXX_IMPLICIT_LINK_LIBRARIES})
