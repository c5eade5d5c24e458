# The simulator: a library of everything, the program, and the tests of its checkers.
file(GLOB sim_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cpp")
file(GLOB etcd_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/etcd/*.cpp")
file(GLOB operator_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/operator/*.cpp")
list(APPEND sim_sources ${etcd_sources} ${operator_sources})
set(sim_tests ${sim_sources})
list(FILTER sim_tests INCLUDE REGEX "_test\\.cpp$")
list(FILTER sim_sources EXCLUDE REGEX "(_test|/main)\\.cpp$")

add_library(paddock_sim STATIC ${sim_sources})
target_precompile_headers(paddock_sim REUSE_FROM paddock_pch_std)
paddock_unity(paddock_sim)
if(paddock_large_test_units)  # two units, so that two cores share the longest compilation
  set_target_properties(paddock_sim PROPERTIES UNITY_BUILD_BATCH_SIZE 45)
endif()
paddock_export_path(paddock_sim PUBLIC tests/sim)
paddock_link(paddock_sim PUBLIC server/recovery server/store client/session tests/support/disks tests/support/registers tests/support/etcd
  tests/support/replica fmt::fmt)

add_executable(sim main.cpp)
target_link_libraries(sim PRIVATE paddock_sim)

if(sim_tests)
  paddock_test(NAME sim_checkers LABELS sim SOURCES ${sim_tests} LINKS paddock_sim)
  # Each sets its own scene under the same few names, and all of them are small.
  set_target_properties(test_sim_checkers PROPERTIES UNITY_BUILD OFF)
endif()

# The same seeds in every run.
paddock_add_test(NAME sim_fixed_seeds COMMAND sim --seeds 1..500)
set_tests_properties(sim_fixed_seeds PROPERTIES LABELS sim TIMEOUT 1800 COST 100)
paddock_add_test(NAME sim_memory_faults COMMAND sim --memory-faults --seeds 1..60)
set_tests_properties(sim_memory_faults PROPERTIES LABELS sim TIMEOUT 1800)
paddock_add_test(NAME sim_voter_changes COMMAND sim --voter-changes --seeds 1..500)
set_tests_properties(sim_voter_changes PROPERTIES LABELS sim TIMEOUT 1800)

# 500 seeds that nobody has run before.
paddock_add_test(NAME sim_new_seeds COMMAND ${PADDOCK_PYTHON} "${CMAKE_SOURCE_DIR}/scripts/soak" --new 500 --sim $<TARGET_FILE:sim>)
set_tests_properties(sim_new_seeds PROPERTIES LABELS sim TIMEOUT 1800
  RUN_SERIAL ON)  # it takes all processors
