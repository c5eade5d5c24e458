# Service discovery (docs/discovery.md). By hand: tests/discovery/<test> build/bin/paddockd --shell build/bin/paddock.
if(NOT PADDOCK_PYTHON OR NOT TARGET paddockd OR PADDOCK_SANITIZE)
  return()
endif()

foreach(test ports registration consumers)
  paddock_directory_test(discovery_${test} "${CMAKE_CURRENT_SOURCE_DIR}/${test}.py" $<TARGET_FILE:paddockd>
    --shell $<TARGET_FILE:paddock>)
  set_tests_properties(discovery_${test} PROPERTIES LABELS discovery)
endforeach()
set_tests_properties(discovery_consumers PROPERTIES SKIP_RETURN_CODE 77)  # none of the four programs can be had
paddock_quick(discovery_ports)

paddock_directory_test(discovery_benchmark "${CMAKE_SOURCE_DIR}/scripts/bench-discovery" --short --server $<TARGET_FILE:paddockd>)
set_tests_properties(discovery_benchmark PROPERTIES LABELS discovery)
