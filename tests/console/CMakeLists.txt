# The page for operators (docs/monitoring.md#web-console): what it asks over HTTP, and the page itself in a browser. By hand:
# tests/console/<test> SERVER, where SERVER is a paddockd.
if(NOT PADDOCK_PYTHON OR NOT TARGET paddockd)
  return()
endif()

foreach(test questions page live editing secure)
  paddock_directory_test(console_${test} "${CMAKE_CURRENT_SOURCE_DIR}/${test}.py" $<TARGET_FILE:paddockd>)
  set_tests_properties(console_${test} PROPERTIES LABELS console)
endforeach()
