# paddock.testing with its pytest fixture, and the ways to install the Python package.
if(NOT PADDOCK_PYTHON OR PADDOCK_SANITIZE OR NOT TARGET paddockd)
  return()
endif()

set(arguments $<TARGET_FILE:paddockd> --build "${CMAKE_BINARY_DIR}")
paddock_directory_test(python_fixture "${CMAKE_CURRENT_SOURCE_DIR}/fixture.py" ${arguments})
set_tests_properties(python_fixture PROPERTIES LABELS python)

set(installs "${CMAKE_CURRENT_SOURCE_DIR}/installs.py" "${package_build}/bin/paddockd" --build "${package_build}")
paddock_directory_test(python_wheel ${installs} Wheel)
set_tests_properties(python_wheel PROPERTIES RESOURCE_LOCK packages)
paddock_needs_packages(python_wheel)
# It downloads the build backend, and compiles the library twice.
paddock_directory_test(python_source_installs "${CMAKE_CURRENT_SOURCE_DIR}/installs.py" ${arguments} Source)
set_tests_properties(python_source_installs PROPERTIES LABELS packages PROCESSORS 2 TIMEOUT 3700 ENVIRONMENT PADDOCK_TEST_LIMIT_S=3600)
