# paddock_test(NAME znode LABELS unit SOURCES tree_test.cpp ... LINKS znode)
#
# One Catch2 program per room. ctest runs it whole: starting a process per case costs more than the cases.
# Half of a build is the tests' own files; better code would save them less time than it costs to make.
add_library(paddock_test_flags INTERFACE)
target_compile_options(paddock_test_flags INTERFACE -O0 "SHELL:-U _FORTIFY_SOURCE")  # some glibc versions warn of it at -O0
target_compile_definitions(paddock_test_flags INTERFACE CATCH_CONFIG_FAST_COMPILE)

# Every unit instantiates the same templates again. g++ keeps its smaller units, because it needs more memory.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND (PADDOCK_QUICK_BUILD OR CMAKE_BUILD_TYPE STREQUAL "Coverage"))
  set(paddock_large_test_units TRUE)
endif()

function(paddock_test)
  cmake_parse_arguments(ARG "" "NAME" "SOURCES;LINKS;LABELS" ${ARGN})
  set(target "test_${ARG_NAME}")
  add_executable(${target} ${ARG_SOURCES})
  paddock_unity(${target})
  if(paddock_large_test_units)
    set_target_properties(${target} PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
  endif()
  target_precompile_headers(${target} REUSE_FROM paddock_pch_test)
  target_link_libraries(${target} PRIVATE paddock_test_main paddock_test_flags)
  paddock_link(${target} PRIVATE ${ARG_LINKS})
  paddock_add_test(NAME ${ARG_NAME} COMMAND ${target} -d yes --order decl)  # recent versions of Catch2 shuffle by default
  set_tests_properties(${ARG_NAME} PROPERTIES LABELS "${ARG_LABELS}" TIMEOUT 900)
endfunction()

# paddock_test_client(agent SOURCES agent.cpp LINKS client/recipes): a program that a black-box test starts.
function(paddock_test_client target)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINKS" ${ARGN})
  add_executable(${target} ${ARG_SOURCES})
  target_precompile_headers(${target} REUSE_FROM paddock_pch_test_client)
  paddock_link(${target} PRIVATE paddock_test_flags ${ARG_LINKS})
endfunction()
