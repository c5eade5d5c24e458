# What is installed is whole: a project of its own (docs/example-client) is built with it, and runs.
if(NOT PADDOCK_PYTHON OR PADDOCK_SANITIZE OR NOT TARGET paddockd)
  return()
endif()

paddock_directory_test(install "${CMAKE_CURRENT_SOURCE_DIR}/installed.py" $<TARGET_FILE:paddockd>
  --build "${CMAKE_BINARY_DIR}" --cmake "${CMAKE_COMMAND}" --compiler "${PADDOCK_USER_COMPILER}")
set_tests_properties(install PROPERTIES LABELS recipes)

# So is what another project builds from a git URL.
paddock_directory_test(embedded "${CMAKE_CURRENT_SOURCE_DIR}/embedded.py" $<TARGET_FILE:paddockd>
  --cmake "${CMAKE_COMMAND}" --compiler "${PADDOCK_USER_COMPILER}")
set_tests_properties(embedded PROPERTIES LABELS recipes)

# The build scripts: the number of jobs, apt's locks and mirror, and that no package is removed.
add_test(NAME build_scripts COMMAND ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/build_scripts.py")
set_tests_properties(build_scripts PROPERTIES LABELS "unit;quick" TIMEOUT 300)

paddock_directory_test(system_upgrade "${CMAKE_CURRENT_SOURCE_DIR}/system_upgrade.py" $<TARGET_FILE:paddockd>
  --build "${CMAKE_BINARY_DIR}" --cmake "${CMAKE_COMMAND}" --compiler "${CMAKE_CXX_COMPILER}")
set_tests_properties(system_upgrade PROPERTIES LABELS "packages;quick")

paddock_directory_test(quickstart "${CMAKE_CURRENT_SOURCE_DIR}/quickstart.py" $<TARGET_FILE:paddockd>)
set_tests_properties(quickstart PROPERTIES LABELS "packages;quick")

paddock_directory_test(dependencies "${CMAKE_CURRENT_SOURCE_DIR}/dependencies.py" $<TARGET_FILE:paddockd>
  --cmake "${CMAKE_COMMAND}" --compiler "${PADDOCK_USER_COMPILER}" --dns=${PADDOCK_HAS_DNS})
set_tests_properties(dependencies PROPERTIES LABELS "packages;quick")

add_test(NAME release_number COMMAND ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/release_number.py" "${CMAKE_BINARY_DIR}")
set_tests_properties(release_number PROPERTIES LABELS "packages;quick" TIMEOUT 300)

add_test(NAME packages_portable COMMAND ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/portable.py" "${CMAKE_BINARY_DIR}")
set_tests_properties(packages_portable PROPERTIES LABELS packages SKIP_RETURN_CODE 77 RESOURCE_LOCK packages TIMEOUT 900)

# The README promises that its two commands work on both releases. A system is kept only if they fail.
foreach(release 12 13)
  add_test(NAME fresh_debian_${release} COMMAND sh -c "\"$0\" --release ${release} \"$1\" && rm -rf --one-file-system \"$1\""
    "${CMAKE_SOURCE_DIR}/scripts/chroot-check" "${CMAKE_BINARY_DIR}/black-box/fresh_debian_${release}")
  set_tests_properties(fresh_debian_${release} PROPERTIES LABELS platforms ENVIRONMENT "PADDOCK_CHECK=quickstart test"
    SKIP_RETURN_CODE 77 RUN_SERIAL ON TIMEOUT 14400)
endforeach()
