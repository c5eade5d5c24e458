# The simulator of peer identity: real engines and the real server/peer_identity on machines with addresses.
file(GLOB peer_sim_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cpp")
# It shares these files, and links nothing else of the other simulators.
add_executable(peer_sim ${peer_sim_sources} ../scenarios/stage/fake_disk.cpp ../sim/seed_arguments.cpp ../sim/trace.cpp)
target_precompile_headers(peer_sim REUSE_FROM paddock_pch_std)
paddock_unity(peer_sim)
foreach(path tests/peer_sim tests/scenarios/stage tests/sim)
  paddock_export_path(peer_sim PRIVATE ${path})
endforeach()
paddock_link(peer_sim PRIVATE server/peer_identity server/zab)

paddock_add_test(NAME peer_sim COMMAND peer_sim --seeds 1..400)
set_tests_properties(peer_sim PROPERTIES LABELS sim TIMEOUT 900)

# The exceptions of docs/failure-model.md are real, and the simulator finds them.
foreach(exception unreachable-rival followed-clone)
  string(REPLACE "-" "_" name "peer_sim_${exception}")
  paddock_add_test(NAME ${name} COMMAND peer_sim --${exception} --seeds 1..100)
  set_tests_properties(${name} PROPERTIES LABELS sim TIMEOUT 900 PASS_REGULAR_EXPRESSION "seed [0-9]+ breaks I1")
endforeach()
