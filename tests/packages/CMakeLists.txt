# What brings Paddock onto machines: scripts, packages, the entry point of the image (docs/installing.md).
if(NOT PADDOCK_PYTHON OR PADDOCK_SANITIZE OR NOT TARGET paddockd)
  return()
endif()

function(paddock_packages_test name)
  paddock_directory_test(${name} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS packages SKIP_RETURN_CODE 77)
endfunction()

set(packages "${CMAKE_CURRENT_SOURCE_DIR}")
paddock_packages_test(packages_scripts "${packages}/scripts.py" $<TARGET_FILE:paddockd>)
paddock_packages_test(packages_scripts_apache "${packages}/scripts.py" apache)
paddock_packages_test(packages_entry_point "${packages}/entry_point.py" $<TARGET_FILE:paddockd>)
paddock_quick(packages_entry_point)
paddock_packages_test(packages_containers "${packages}/containers.py" $<TARGET_FILE:paddockd>)
paddock_packages_test(packages_bitnami_etcd "${packages}/bitnami_etcd.py" $<TARGET_FILE:paddockd> Compose)
paddock_packages_test(packages_bitnami_etcd_chart "${packages}/bitnami_etcd.py" $<TARGET_FILE:paddockd> Chart)
# They make packages in the build directory: one at a time. Those that need a Debian of their own take minutes.
paddock_packages_test(packages_debian "${packages}/debian.py" $<TARGET_FILE:paddockd> --build "${CMAKE_BINARY_DIR}" Installed)
paddock_packages_test(packages_library "${packages}/debian.py" $<TARGET_FILE:paddockd> --build "${CMAKE_BINARY_DIR}" Library)
paddock_packages_test(packages_archive "${packages}/archive.py" $<TARGET_FILE:paddockd> --build "${CMAKE_BINARY_DIR}")
paddock_packages_test(packages_image "${packages}/image.py" $<TARGET_FILE:paddockd> --build "${CMAKE_BINARY_DIR}")
set_tests_properties(packages_debian packages_library packages_archive packages_image PROPERTIES
  RESOURCE_LOCK packages TIMEOUT 1800 ENVIRONMENT PADDOCK_TEST_LIMIT_S=1740)
paddock_packages_test(packages_kubernetes "${packages}/kubernetes.py" $<TARGET_FILE:paddockd>)
paddock_packages_test(packages_chart "${packages}/chart.py" $<TARGET_FILE:paddockd> Rendered)
paddock_packages_test(packages_chart_installed "${packages}/chart.py" $<TARGET_FILE:paddockd> Installed)
paddock_packages_test(packages_chart_running "${packages}/chart.py" $<TARGET_FILE:paddockd> Running)
