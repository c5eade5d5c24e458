# The README and the manual: their examples run, and their links lead to the right sections.
if(NOT PADDOCK_PYTHON)
  return()
endif()

add_test(NAME manual_form COMMAND ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/form.py")
set_tests_properties(manual_form PROPERTIES LABELS "unit;quick" TIMEOUT 300)

if(TARGET paddockd AND TARGET paddock AND NOT PADDOCK_SANITIZE)
  set(readme "${CMAKE_CURRENT_SOURCE_DIR}/readme.py" $<TARGET_FILE:paddockd> --build "${CMAKE_BINARY_DIR}")
  paddock_directory_test(readme ${readme} Examples)
  paddock_directory_test(tutorial ${readme} Tutorial)
  paddock_directory_test(readme_cpp ${readme} --compiler "${PADDOCK_USER_COMPILER}" Compiled)
  paddock_directory_test(documented_values "${CMAKE_CURRENT_SOURCE_DIR}/values.py" $<TARGET_FILE:paddockd>)
  set_tests_properties(readme tutorial documented_values PROPERTIES LABELS shell)
  set_tests_properties(readme_cpp PROPERTIES LABELS recipes)
  paddock_quick(readme tutorial documented_values)
endif()
