# What is installed is whole: a project of its own (docs/example-client) is built with it, and runs.
if(NOT PADDOCK_PYTHON OR PADDOCK_SANITIZE OR NOT TARGET paddockd)
  return()
endif()

paddock_directory_test(install "${CMAKE_CURRENT_SOURCE_DIR}/installed.py" $<TARGET_FILE:paddockd>
  --build "${CMAKE_BINARY_DIR}" --cmake "${CMAKE_COMMAND}" --compiler "${CMAKE_CXX_COMPILER}")
set_tests_properties(install PROPERTIES LABELS recipes)

# So is what another project builds from a git URL.
paddock_directory_test(embedded "${CMAKE_CURRENT_SOURCE_DIR}/embedded.py" $<TARGET_FILE:paddockd>
  --cmake "${CMAKE_COMMAND}" --compiler "${CMAKE_CXX_COMPILER}")
set_tests_properties(embedded PROPERTIES LABELS recipes)

# The build scripts: the number of jobs, apt's locks and mirror, and that no package is removed.
paddock_add_test(NAME build_scripts COMMAND ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/build_scripts.py")
set_tests_properties(build_scripts PROPERTIES LABELS unit TIMEOUT 300)

paddock_directory_test(system_upgrade "${CMAKE_CURRENT_SOURCE_DIR}/system_upgrade.py" $<TARGET_FILE:paddockd>
  --build "${CMAKE_BINARY_DIR}" --cmake "${CMAKE_COMMAND}" --compiler "${CMAKE_CXX_COMPILER}")
set_tests_properties(system_upgrade PROPERTIES LABELS packages)

paddock_directory_test(quickstart "${CMAKE_CURRENT_SOURCE_DIR}/quickstart.py" $<TARGET_FILE:paddockd>)
set_tests_properties(quickstart PROPERTIES LABELS packages)

paddock_directory_test(dependencies "${CMAKE_CURRENT_SOURCE_DIR}/dependencies.py" $<TARGET_FILE:paddockd>
  --cmake "${CMAKE_COMMAND}" --compiler "${CMAKE_CXX_COMPILER}" --dns=${PADDOCK_HAS_DNS})
set_tests_properties(dependencies PROPERTIES LABELS packages)

paddock_add_test(NAME release_number COMMAND ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/release_number.py" "${CMAKE_BINARY_DIR}")
set_tests_properties(release_number PROPERTIES LABELS packages TIMEOUT 300)

paddock_add_test(NAME packages_portable COMMAND ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/portable.py" "${package_build}")
set_tests_properties(packages_portable PROPERTIES RESOURCE_LOCK packages TIMEOUT 900)
paddock_needs_packages(packages_portable)

# The README promises that its two commands work on both releases, as root or with sudo. A system is kept only if they fail.
function(paddock_fresh_debian release strict)
  list(JOIN ARGN " " options)
  paddock_add_test(NAME fresh_debian_${release} COMMAND "${online}" "PADDOCK_CHECK=quickstart test" PADDOCK_STRICT=${strict}
    sh -c "\"$0\" --release ${release} ${options} \"$1\" && rm -rf --one-file-system \"$1\""
    "${CMAKE_SOURCE_DIR}/scripts/chroot-check" "${CMAKE_BINARY_DIR}/black-box/fresh_debian_${release}")
  set_tests_properties(fresh_debian_${release} PROPERTIES RUN_SERIAL ON TIMEOUT 14400)
endfunction()
paddock_fresh_debian(12 ON)
paddock_fresh_debian(13 OFF --sudo)  # some tests need the ZooKeeper of Debian 12

# It gets the user's home directory for ccache, but has no network.
paddock_add_test(NAME restricted_machine WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}"
  COMMAND "${online}" ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/restricted_machine.py" scripts/test)
set_tests_properties(restricted_machine PROPERTIES RUN_SERIAL ON TIMEOUT 7200)
