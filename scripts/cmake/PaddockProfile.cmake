# Profile-guided optimization of paddockd with g++. scripts/pgo/build runs both passes in one directory, because g++ identifies a
# profile by the paths of the object file and its sources.
#
# Include this file before any target is defined, because a precompiled header needs the flags of its users.
set(PADDOCK_PGO_PASS "" CACHE STRING "generate: count what runs; use: optimize by those counts, and at link time")
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT CMAKE_CROSSCOMPILING)
  set(PADDOCK_CAN_TRAIN ON CACHE INTERNAL "For scripts/package")
endif()

if(PADDOCK_PGO_PASS STREQUAL "generate")
  add_compile_options(-fprofile-generate -fprofile-update=prefer-atomic)
  add_link_options(-fprofile-generate -Wl,--wrap=_Exit)
elseif(PADDOCK_PGO_PASS STREQUAL "use")
  # By default, g++ optimizes for size what the training has never run, and also what it has run rarely.
  set(flags -flto=auto -fprofile-use -fprofile-correction -fprofile-partial-training --param=hot-bb-count-ws-permille=1000)
  add_compile_options(${flags} -Wno-missing-profile)  # the program does not contain every unit
  # The linker generates the code, so it needs the compiler's flags too, such as those for hardening.
  get_directory_property(compile_options COMPILE_OPTIONS)
  list(FILTER compile_options INCLUDE REGEX "^(-f|--param)")
  add_link_options(${compile_options} -Wno-stringop-overflow)  # g++ 12 sees impossible lengths in inlined std::string code
  set(CMAKE_AR "${CMAKE_CXX_COMPILER_AR}")
  set(CMAKE_RANLIB "${CMAKE_CXX_COMPILER_RANLIB}")
  set(CMAKE_CXX_COMPILER_LAUNCHER "")  # each training gives other counts, so ccache would never hit
elseif(PADDOCK_PGO_PASS)
  message(FATAL_ERROR "PADDOCK_PGO_PASS must be generate or use")
endif()

# Call it after the modules and programs are defined.
function(paddock_finish_profile)
  if(PADDOCK_PGO_PASS STREQUAL "generate")
    add_library(paddock_write_profile OBJECT scripts/pgo/write_profile.cpp)
    target_sources(paddockd PRIVATE $<TARGET_OBJECTS:paddock_write_profile>)
  endif()
  # What the packages need besides the server.
  list(TRANSFORM PADDOCK_CLIENT_ROOMS REPLACE "/" "_" OUTPUT_VARIABLE static_libraries)
  add_custom_target(without_server)
  add_dependencies(without_server paddock paddock_shared paddock_python ${static_libraries})
endfunction()
