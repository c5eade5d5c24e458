# Paddock and Apache ZooKeeper in one ensemble (docs/internals/testing.md). By hand, and for longer:
# tests/interop/killed.py SERVER --rounds 20 [--apache apache-3.10.0]. Servers wait for each other much of the time, so ctest
# may run as many at once as it has processors.
if(NOT PADDOCK_PYTHON OR NOT TARGET paddockd OR PADDOCK_SANITIZE)
  return()
endif()

function(paddock_interop_test name program)
  paddock_directory_test(interop_${name} "${CMAKE_CURRENT_SOURCE_DIR}/${program}.py" $<TARGET_FILE:paddockd> ${ARGN})
  set_tests_properties(interop_${name} PROPERTIES LABELS interop)
endfunction()

paddock_add_test(NAME interop_judge COMMAND ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/test_java_log.py")
set_tests_properties(interop_judge PROPERTIES LABELS interop)
paddock_interop_test(together together)
paddock_interop_test(rejoined rejoined)
paddock_interop_test(committed committed)
paddock_interop_test(replaced replaced)
paddock_interop_test(migrating migrating InPlace OneServer)
paddock_interop_test(migrating_to_new_machines migrating OnNewMachines)
paddock_interop_test(compared_replicas compared_replicas)
paddock_interop_test(operating operating)
paddock_interop_test(killed killed --rounds 4)
paddock_interop_test(reconfig reconfig)
paddock_interop_test(weighted weighted)
paddock_interop_test(local_sessions local_sessions)
paddock_interop_test(session_timeouts session_timeouts)
paddock_interop_test(keeper_extensions keeper_extensions)
paddock_interop_test(quorum_tls quorum_tls)
paddock_interop_test(observer_master observer_master ObserverMaster.test_observers_of_apache_follow_paddock
  ObserverMaster.test_paddock_observers_follow_apache ObserverMaster.test_writes_right_behind_a_sync_are_answered_through_apache)
paddock_interop_test(quorum_sasl quorum_sasl)
paddock_interop_test(fresh_reads fresh_reads --clients $<TARGET_FILE:fresh_clients>)
# Server 2 is the first leader.
set(oracle "${CMAKE_CURRENT_SOURCE_DIR}/../process/oracle.py")
function(paddock_oracle_test name first second)
  paddock_directory_test(interop_${name} "${oracle}" ${first} --other ${second} Oracle)
  set_tests_properties(interop_${name} PROPERTIES LABELS interop)
endfunction()
paddock_oracle_test(oracle apache $<TARGET_FILE:paddockd>)

# Debian's release is always there. Newer ones are fetched; where they cannot be, their tests are skipped and say so.
function(paddock_release_test release name program)
  paddock_interop_test(${name}_${release} ${program} --apache apache-${release} ${ARGN})
  set_tests_properties(interop_${name}_${release} PROPERTIES FIXTURES_REQUIRED zookeeper_${release})
endfunction()

foreach(release 3.9.5 3.10.0)
  paddock_add_test(NAME interop_fetch_${release} COMMAND "${CMAKE_SOURCE_DIR}/scripts/fetch-peer" zookeeper ${release})
  set_tests_properties(interop_fetch_${release} PROPERTIES LABELS "interop;setup" TIMEOUT 600
    FIXTURES_SETUP zookeeper_${release})
  paddock_oracle_test(oracle_${release} $<TARGET_FILE:paddockd> apache-${release})
  set_tests_properties(interop_oracle_${release} PROPERTIES FIXTURES_REQUIRED zookeeper_${release})
  # What may differ from release to release: the roles, and the ways in. CI runs the first entry, so it has one case.
  paddock_release_test(${release} together together Together.test_two_paddocks_with_one_of_apache)
  paddock_release_test(${release} together_apache_majority together Together.test_one_paddock_with_two_of_apache)
  paddock_release_test(${release} rejoined rejoined)
  paddock_release_test(${release} migrating migrating InPlace OneServer)
  paddock_release_test(${release} migrating_to_new_machines migrating OnNewMachines)
  paddock_release_test(${release} compared_replicas compared_replicas)
  paddock_release_test(${release} killed killed --rounds 4)
  paddock_release_test(${release} reconfig reconfig)
  paddock_release_test(${release} quorum_tls quorum_tls)
  paddock_release_test(${release} observer_master observer_master
    ObserverMaster.test_observers_of_both_kinds_follow_followers_of_both_kinds)
endforeach()
paddock_release_test(3.10.0 migrating_tls migrating_tls)
