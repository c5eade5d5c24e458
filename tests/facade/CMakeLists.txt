# <paddock/paddock.h> and <paddock/testing.h>, used as another project would use them.
if(NOT PADDOCK_PYTHON OR PADDOCK_SANITIZE OR NOT TARGET paddockd)
  return()
endif()

foreach(program agent checks)
  add_executable(facade_${program} ${program}.cpp)
  target_link_libraries(facade_${program} PRIVATE paddock_shared paddock_test_flags)
endforeach()

function(paddock_facade_test name script)
  paddock_directory_test(${name} "${CMAKE_CURRENT_SOURCE_DIR}/${script}" ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS recipes)
endfunction()

set(server $<TARGET_FILE:paddockd>)
set(programs --programs $<TARGET_FILE_DIR:facade_checks>)
set(tools --build "${CMAKE_BINARY_DIR}" --cmake "${CMAKE_COMMAND}" --compiler "${CMAKE_CXX_COMPILER}")
paddock_facade_test(facade facade.py ${server} ${programs} Checks)
paddock_facade_test(facade_elections facade.py ${server} ${programs} ThreeElections)
paddock_facade_test(facade_elections_apache facade.py apache ${programs} ThreeElections)
paddock_facade_test(facade_package package.py ${server} ${tools} Package)
paddock_facade_test(facade_curator package.py ${server} ${tools} BesideCurator)
paddock_quick(facade facade_package PROGRAMS facade_checks)

set(sanitized --programs "${CMAKE_BINARY_DIR}/facade_under_tsan" --tsan --cmake "${CMAKE_COMMAND}" --compiler "${CMAKE_CXX_COMPILER}")
paddock_facade_test(facade_under_tsan facade.py ${server} ${sanitized})
paddock_facade_test(facade_under_tsan_apache facade.py apache ${sanitized} ThreeElections)
set_tests_properties(facade_under_tsan facade_under_tsan_apache PROPERTIES
  LABELS sanitizer PROCESSORS 2 RESOURCE_LOCK facade_under_tsan TIMEOUT 1900 ENVIRONMENT PADDOCK_TEST_LIMIT_S=1800)
