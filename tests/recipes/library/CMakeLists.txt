# A project of its own, which ../sanitized.py tests: the client library and the programs of this directory, with the
# sanitizer named by SANITIZER. The presets of Paddock use clang for sanitizers, which does not have the fault of g++ 12.
cmake_minimum_required(VERSION 4.4)
project(sanitized_client LANGUAGES CXX)

add_compile_options(-fsanitize=${SANITIZER} -O0 -g1 -w)
add_link_options(-fsanitize=${SANITIZER})
add_subdirectory(../../.. paddock)

add_executable(natural_calls natural_calls.cpp)
add_executable(blocking_calls blocking_calls.cpp blocking_client_checks.cpp blocking_recipe_checks.cpp handover_checks.cpp)
set_target_properties(blocking_calls PROPERTIES UNITY_BUILD ON)
add_library(rejected_calls OBJECT rejected_calls.cpp)
# Replaces -w. Without an object file, every build compiles it again and shows its warnings.
add_library(dropped_handles OBJECT dropped_handles.cpp)
set_target_properties(dropped_handles PROPERTIES COMPILE_OPTIONS "-Wall;-Wextra;-fsyntax-only")
foreach(target natural_calls blocking_calls rejected_calls dropped_handles)
  target_link_libraries(${target} PRIVATE paddock::recipes)
endforeach()
# These also check private parts, whose headers a project that embeds the client does not get.
foreach(target natural_calls blocking_calls rejected_calls)
  target_compile_options(${target} PRIVATE "-iquote${CMAKE_CURRENT_SOURCE_DIR}/../../..")
endforeach()
