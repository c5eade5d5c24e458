# Registers the tests with ctest. Every test has one stage, which is one of its labels, and runs in a clean environment.
# tests/stages.cmake assigns the stages, and docs/internals/testing.md describes them.
option(PADDOCK_ALL_STAGES "Register every test with ctest, not only the quick ones" OFF)

# paddock_stage(STAGE PATTERN...): a pattern is a test's name or DIRECTORY/NAME, and may contain *. The first match decides.
function(paddock_stage stage)
  list(TRANSFORM ARGN PREPEND "${stage}:" OUTPUT_VARIABLE rules)
  set_property(GLOBAL APPEND PROPERTY PADDOCK_STAGE_RULES ${rules})
endfunction()

function(paddock_stage_of name result)
  cmake_path(GET CMAKE_CURRENT_SOURCE_DIR FILENAME directory)
  get_property(rules GLOBAL PROPERTY PADDOCK_STAGE_RULES)
  foreach(rule IN LISTS rules)
    string(REGEX MATCH "^([a-z]+):(.*)" _ "${rule}")
    set(stage ${CMAKE_MATCH_1})
    string(REPLACE "*" ".*" pattern "${CMAKE_MATCH_2}")
    if("${directory}/${name}" MATCHES "(^|/)${pattern}$")
      set_property(GLOBAL APPEND PROPERTY PADDOCK_USED_STAGE_RULES "${rule}")
      set(${result} ${stage} PARENT_SCOPE)
      return()
    endif()
  endforeach()
  message(FATAL_ERROR "The test ${name} has no stage. Add it to tests/stages.cmake.")
endfunction()

# paddock_add_test(NAME name [WORKING_DIRECTORY directory] COMMAND word...): use it instead of add_test().
# The target quick_programs builds the programs that the command of a quick test names.
function(paddock_add_test)
  cmake_parse_arguments(PARSE_ARGV 0 ARG "" "NAME;WORKING_DIRECTORY" "COMMAND")
  list(GET ARG_COMMAND 0 program)
  if(TARGET "${program}")
    list(TRANSFORM ARG_COMMAND REPLACE ".+" "$<TARGET_FILE:${program}>" AT 0)
  endif()
  paddock_stage_of(${ARG_NAME} stage)
  set(options "")
  if(stage STREQUAL "quick")
    string(REGEX MATCHALL "TARGET_FILE:[a-z0-9_]+" programs "${ARG_COMMAND}")
    list(TRANSFORM programs REPLACE ".*:" "")
    add_dependencies(quick_programs paddockd paddock ${programs})
  elseif(NOT PADDOCK_ALL_STAGES)
    # ctest does not see a test of another configuration, but CMake still accepts its properties.
    set(options CONFIGURATIONS AllStages)
  endif()
  if(ARG_WORKING_DIRECTORY)
    list(APPEND options WORKING_DIRECTORY "${ARG_WORKING_DIRECTORY}")
  endif()
  add_test(NAME ${ARG_NAME} ${options} COMMAND_EXPAND_LISTS
    COMMAND "${CMAKE_SOURCE_DIR}/tests/harness/clean_environment" "${CMAKE_BINARY_DIR}" ${ARG_NAME} ${ARG_COMMAND})
  set_tests_properties(${ARG_NAME} PROPERTIES SKIP_RETURN_CODE 77)
  # The caller may still replace the other labels.
  cmake_language(EVAL CODE "cmake_language(DEFER CALL set_property TEST ${ARG_NAME} APPEND PROPERTY LABELS ${stage})")
endfunction()

# paddock_prerequisite(TEST... COMMAND word...): scripts/test runs the command in the top directory before these tests.
# It joins commands that differ only after --target. If the command exits with 77, the tests are skipped.
function(paddock_prerequisite)
  cmake_parse_arguments(ARG "" "" "COMMAND" ${ARGN})
  list(JOIN ARG_COMMAND "\t" words)
  foreach(name IN LISTS ARG_UNPARSED_ARGUMENTS)
    set_property(GLOBAL APPEND_STRING PROPERTY PADDOCK_PREREQUISITES "${name}\t${words}\n")
  endforeach()
endfunction()

# Writes the files that tests/runner reads. Call it after the last test.
function(paddock_finish_stages)
  get_property(prerequisites GLOBAL PROPERTY PADDOCK_PREREQUISITES)
  file(WRITE "${CMAKE_BINARY_DIR}/prerequisites.tsv" "${prerequisites}")
  get_property(unused GLOBAL PROPERTY PADDOCK_STAGE_RULES)
  get_property(used GLOBAL PROPERTY PADDOCK_USED_STAGE_RULES)
  list(REMOVE_ITEM unused ${used})
  list(JOIN unused "\n" unused)
  file(WRITE "${CMAKE_BINARY_DIR}/unused_stage_rules.txt" "${unused}")
endfunction()
