# Data directories and backups that earlier versions wrote (docs/internals/testing.md#stored-formats).
if(NOT PADDOCK_PYTHON OR PADDOCK_SANITIZE OR NOT TARGET paddockd)
  return()
endif()

paddock_directory_test(stored_formats "${CMAKE_CURRENT_SOURCE_DIR}/stored_formats.py" $<TARGET_FILE:paddockd>)
set_tests_properties(stored_formats PROPERTIES LABELS process)

paddock_directory_test(start_outcomes "${CMAKE_CURRENT_SOURCE_DIR}/start_outcomes.py" $<TARGET_FILE:paddockd>)
set_tests_properties(start_outcomes PROPERTIES LABELS process)
