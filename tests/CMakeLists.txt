include(PaddockStages)
include(stages.cmake)
add_custom_target(quick_programs)  # what the quick tests run

# Tests are written for Catch2 2.13. With version 3 they get an adapter under the name of version 2's header.
if(Catch2_VERSION VERSION_LESS 3)
  add_library(paddock_test_main STATIC test_main.cpp)
  target_link_libraries(paddock_test_main PUBLIC Catch2::Catch2 fmt::fmt paddock_test_flags)
else()
  target_include_directories(Catch2::Catch2 INTERFACE "${CMAKE_CURRENT_SOURCE_DIR}/catch3")
  link_libraries(Catch2::Catch2)  # support libraries include the header, too
  add_library(paddock_test_main INTERFACE)
  target_link_libraries(paddock_test_main INTERFACE Catch2::Catch2WithMain fmt::fmt paddock_test_flags)
endif()

paddock_pch(paddock_pch_test HEADERS <catch2/catch.hpp> LINKS fmt::fmt Catch2::Catch2 paddock_test_flags)
paddock_pch(paddock_pch_test_client HEADERS <boost/asio.hpp> LINKS paddock_asio paddock_test_flags)

# What tests share about records: ZooKeeper's recorded bytes, generated values, the laws they obey.
paddock_room(tests/support/records LINKS protocol/base protocol/jute protocol/client)
set_source_files_properties("${CMAKE_SOURCE_DIR}/tests/support/records/samples.cpp" PROPERTIES
  COMPILE_DEFINITIONS "PADDOCK_SOURCE_DIR=\"${CMAKE_SOURCE_DIR}\"")

# Certificates made for a test.
paddock_room(tests/support/certs LINKS protocol/base protocol/certs)

# Directories that a test has for itself.
paddock_room(tests/support/files)

# A server as the admin commands see it.
paddock_room(tests/support/views LINKS server/admin)

# Names that hang.
paddock_room(tests/support/names LINKS protocol/base ${CMAKE_DL_LIBS})

# Disks that fail and forget, under the real code of the store.
paddock_room(tests/support/disks LINKS protocol/base server/store)

# Histories of what clients heard, and whether they are linearizable.
paddock_room(tests/support/registers LINKS protocol/base)

# A replica with its ZooKeeper front end.
paddock_room(tests/support/replica LINKS server/replica server/zookeeper)

# The etcd service with a transport in memory, for its unit tests and the simulator.
paddock_headers(tests/sim violation.h LINKS fmt::fmt)
paddock_room(tests/support/etcd LINKS server/etcd tests/sim/violation)

# A server among peers that lie.
paddock_room(tests/support/siege LINKS protocol/jute protocol/quorum protocol/txn tests/support/replica)

# A test that is a Python program and works in a directory, which it leaves behind when it fails. ARGN: program and arguments.
execute_process(COMMAND "${CMAKE_SOURCE_DIR}/scripts/python" -c "import sys; print(sys.executable, end='')"
  OUTPUT_VARIABLE PADDOCK_PYTHON ERROR_QUIET)
function(paddock_directory_test name)
  paddock_add_test(NAME ${name} COMMAND "${CMAKE_SOURCE_DIR}/tests/harness/in_directory" "${CMAKE_BINARY_DIR}/black-box/${name}"
    ${PADDOCK_PYTHON} ${ARGN})
  set_tests_properties(${name} PROPERTIES TIMEOUT 900)  # `in_directory` ends a test before that, and says where it was
endfunction()

# Stands in for a quick test that this build cannot run, so that the summary names it.
function(paddock_skipped_test name reason)
  paddock_add_test(NAME ${name} COMMAND sh -c "echo 'skipped: ${reason}' && exit 77")
endfunction()

# Goes before a command that downloads something.
set(online "${CMAKE_SOURCE_DIR}/tests/harness/online")

# A test of programs that another preset builds with a sanitizer. ARGN: the command.
function(paddock_sanitizer_test name preset target)
  if(NOT PADDOCK_SANITIZE)
    paddock_add_test(NAME ${name} COMMAND "${CMAKE_SOURCE_DIR}/tests/runner/sanitized" ${ARGN})
    paddock_prerequisite(${name} COMMAND tests/runner/build sanitized ${preset} --target ${target})
    set_tests_properties(${name} PROPERTIES LABELS sanitizer TIMEOUT 3600)
  endif()
endfunction()

# The same for the preset asan-draft, whose programs are in ${asan_bin}.
set(asan_bin "${CMAKE_SOURCE_DIR}/build/asan-draft/bin")
function(paddock_asan_test name target)
  paddock_sanitizer_test(${name} asan-draft ${target} "${CMAKE_SOURCE_DIR}/tests/runner/without_reports" ${ARGN})
endfunction()

# Tests that run the programs of an earlier commit. ARGN: their names.
function(paddock_needs_commit commit)
  paddock_prerequisite(${ARGN} COMMAND scripts/fetch-peer paddock ${commit})
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS versions)
endfunction()

# Tests of the programs and packages that users get, which are in ${package_build}. ARGN: their names.
set(package_build "${CMAKE_SOURCE_DIR}/build/package")
function(paddock_needs_packages)
  paddock_prerequisite(${ARGN} COMMAND scripts/package)
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS packages)
endfunction()

add_executable(use_after_return EXCLUDE_FROM_ALL runner/use_after_return.cpp)
paddock_asan_test(asan_use_after_return use_after_return "${asan_bin}/use_after_return")
if(NOT PADDOCK_SANITIZE)
  set_tests_properties(asan_use_after_return PROPERTIES PASS_REGULAR_EXPRESSION "AddressSanitizer: stack-use-after-return")
endif()

# The commit of the previous release, 0.8.0. The upgrade tests run its programs, and CI runs clang-tidy on the files that differ
# from it.
set(PADDOCK_PREVIOUS_RELEASE 134158a3)

add_subdirectory(unit)
foreach(part scenarios model sim peer_sim recipe_sim compat admin console discovery interop process formats etcd recipes facade python python_testing shell install manual packages fuzz)
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${part}/CMakeLists.txt")
    add_subdirectory(${part})
  endif()
endforeach()

# These tests expect the exact responses of Debian 12's ZooKeeper 3.8.0 to malformed requests. Later distributions have 3.9.
file(GLOB newer_zookeeper /usr/share/java/zookeeper-3.9*.jar)
if(newer_zookeeper AND PADDOCK_PYTHON AND NOT PADDOCK_SANITIZE)
  set_tests_properties(differential differential_self differential_ensemble java_log_replay java_log_replay_self
    DIRECTORY compat PROPERTIES DISABLED ON)
endif()

if(PADDOCK_PYTHON)
  set(runner "${CMAKE_CURRENT_SOURCE_DIR}/runner")
  paddock_add_test(NAME runner COMMAND ${PADDOCK_PYTHON} "${runner}/test_runner.py")
  paddock_add_test(NAME clean_environment COMMAND ${PADDOCK_PYTHON} "${runner}/test_environment.py")
  paddock_add_test(NAME new_files COMMAND "${online}" ${PADDOCK_PYTHON} "${runner}/lint.py" --skip-missing)
  paddock_add_test(NAME citations COMMAND "${online}" ${PADDOCK_PYTHON} "${runner}/citations.py")
  paddock_add_test(NAME citations_check COMMAND ${PADDOCK_PYTHON} "${runner}/test_citations.py")
  paddock_add_test(NAME lint_check COMMAND "${online}" ${PADDOCK_PYTHON} "${runner}/test_lint.py")
  paddock_add_test(NAME benchmark_method COMMAND ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/costs/test_benchmarks.py")
  set_tests_properties(runner clean_environment citations citations_check benchmark_method PROPERTIES LABELS unit TIMEOUT 300)
  # Whichever runs first downloads the linters.
  set_tests_properties(new_files lint_check PROPERTIES LABELS unit TIMEOUT 1800 RESOURCE_LOCK linters)
  # The release check runs the slow linters on all files, so CI runs them only on what has changed since.
  set(tidy "${online}" ${PADDOCK_PYTHON} "${runner}/lint.py" --skip-missing --tidy)
  paddock_add_test(NAME new_files_tidy COMMAND ${tidy})
  paddock_add_test(NAME changed_files_tidy COMMAND ${tidy} --since ${PADDOCK_PREVIOUS_RELEASE})
  # The packages are built with the distribution's compiler, which is older than a checkout's.
  paddock_add_test(NAME distribution_compiler COMMAND ${PADDOCK_PYTHON} "${runner}/warnings_check.py")
  # Each of these runs as many compilers as the memory allows.
  set_tests_properties(new_files_tidy changed_files_tidy distribution_compiler PROPERTIES LABELS unit PROCESSORS 2 TIMEOUT 14400
    RESOURCE_LOCK compilers)

  set(mutants ${PADDOCK_PYTHON} "${CMAKE_SOURCE_DIR}/scripts/mutants")
  paddock_add_test(NAME mutants_check COMMAND ${PADDOCK_PYTHON} "${runner}/test_mutants.py")
  set_tests_properties(mutants_check PROPERTIES LABELS unit TIMEOUT 300)
  paddock_add_test(NAME mutant_records COMMAND ${mutants} --check "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}" --jobs 1)
  set_tests_properties(mutant_records PROPERTIES LABELS sim TIMEOUT 1800)

  if(NOT PADDOCK_SANITIZE)  # such a build leaves out most entries
    paddock_add_test(NAME mutants_killed COMMAND ${mutants} --no-build --compare "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
    paddock_prerequisite(mutants_killed COMMAND ${mutants} --build)
    set_tests_properties(mutants_killed PROPERTIES TIMEOUT 14400 RUN_SERIAL ON)  # it runs on all processors

    # A unity build hides a missing #include.
    paddock_add_test(NAME dev_preset COMMAND "${CMAKE_SOURCE_DIR}/build/dev/bin/test_scenarios")
    paddock_prerequisite(dev_preset COMMAND scripts/build dev)
    set_tests_properties(dev_preset PROPERTIES LABELS unit TIMEOUT 1800)

    paddock_add_test(NAME case_selection COMMAND ${PADDOCK_PYTHON} "${runner}/selection.py" "${CMAKE_BINARY_DIR}")
    paddock_add_test(NAME promises COMMAND ${PADDOCK_PYTHON} "${runner}/promises.py" "${CMAKE_BINARY_DIR}")
    set_tests_properties(case_selection promises PROPERTIES LABELS unit TIMEOUT 300)
  endif()
endif()

paddock_finish_stages()
