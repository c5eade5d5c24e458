# <paddock/paddock.h> and <paddock/testing.h>, used as another project would use them.
if(NOT PADDOCK_PYTHON OR NOT TARGET paddockd)
  return()
endif()

foreach(program agent checks random_client)
  add_executable(facade_${program} ${program}.cpp)
  target_link_libraries(facade_${program} PRIVATE paddock_shared paddock_test_flags)
endforeach()
if(PADDOCK_SANITIZE)
  return()
endif()

function(paddock_facade_test name script)
  paddock_directory_test(${name} "${CMAKE_CURRENT_SOURCE_DIR}/${script}" ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS recipes)
endfunction()

set(server $<TARGET_FILE:paddockd>)
set(programs --programs $<TARGET_FILE_DIR:facade_checks>)
set(tools --build "${CMAKE_BINARY_DIR}" --cmake "${CMAKE_COMMAND}" --compiler "${PADDOCK_USER_COMPILER}")
paddock_facade_test(facade facade.py ${server} ${programs} Checks)
paddock_facade_test(facade_elections facade.py ${server} ${programs} ThreeElections)
paddock_facade_test(facade_elections_apache facade.py apache ${programs} ThreeElections)
paddock_facade_test(facade_package package.py ${server} ${tools} Package)
paddock_facade_test(facade_curator package.py ${server} ${tools} BesideCurator)
paddock_facade_test(facade_random random_programs.py ${server} ${programs})
paddock_facade_test(facade_random_apache random_programs.py apache ${programs})
set(others other_libraries.py ${server} ${programs} --shell $<TARGET_FILE:paddock> --commit ${PADDOCK_PREVIOUS_RELEASE})
paddock_facade_test(facade_other_libraries ${others} Table)
paddock_facade_test(fencing_examples ${others} Fencing)
paddock_quick(facade facade_package PROGRAMS facade_checks)
paddock_asan_test(sanitized_facade facade_checks
  "${CMAKE_SOURCE_DIR}/tests/harness/in_directory" "${CMAKE_BINARY_DIR}/black-box/sanitized_facade"
  ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/facade.py" ${server} --programs "${asan_bin}" Checks)

set(sanitized --programs "${CMAKE_BINARY_DIR}/facade_under_tsan" --tsan --cmake "${CMAKE_COMMAND}" --compiler "${PADDOCK_USER_COMPILER}")
paddock_facade_test(facade_under_tsan facade.py ${server} ${sanitized})
paddock_facade_test(facade_under_tsan_apache facade.py apache ${sanitized} ThreeElections)
paddock_facade_test(facade_random_under_tsan random_programs.py ${server} ${sanitized})
set_tests_properties(facade_under_tsan facade_under_tsan_apache facade_random_under_tsan PROPERTIES
  LABELS sanitizer PROCESSORS 2 RESOURCE_LOCK facade_under_tsan TIMEOUT 1900 ENVIRONMENT PADDOCK_TEST_LIMIT_S=1800)
