# Scenario files, played on real engines over a fake network and fake disks.
file(GLOB sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cpp" "${CMAKE_CURRENT_SOURCE_DIR}/stage/*.cpp")
paddock_test(NAME scenarios LABELS unit SOURCES ${sources}
  LINKS protocol/base protocol/jute protocol/quorum protocol/txn server/zab server/store/contract)
set_source_files_properties(scenarios_test.cpp PROPERTIES
  COMPILE_DEFINITIONS "PADDOCK_SCENARIOS=\"${CMAKE_CURRENT_SOURCE_DIR}\"")
add_dependencies(unit_tests test_scenarios)
paddock_sanitized_test(asan scenarios)
