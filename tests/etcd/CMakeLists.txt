# The etcd API with etcd's real clients (docs/internals/testing.md). By hand: tests/etcd/basics.py SERVER, where SERVER is a
# program or `etcd`.
if(NOT PADDOCK_PYTHON OR PADDOCK_SANITIZE OR NOT TARGET paddockd)
  return()
endif()

# A test fetches its peers itself, and is skipped without them.
function(paddock_etcd_test name script)
  paddock_directory_test(etcd_${name} "${CMAKE_CURRENT_SOURCE_DIR}/${script}" $<TARGET_FILE:paddockd> ${ARGN})
  set_tests_properties(etcd_${name} PROPERTIES LABELS etcd SKIP_RETURN_CODE 77)
endfunction()

# The first of these builds etcd, which occupies two processors for minutes.
function(paddock_etcd_go_test name)
  paddock_etcd_test(${name} ${ARGN})
  set_tests_properties(etcd_${name} PROPERTIES PROCESSORS 2 TIMEOUT 1560 ENVIRONMENT PADDOCK_TEST_LIMIT_S=1500)
endfunction()

paddock_etcd_test(basics basics.py)
paddock_quick(etcd_basics)
paddock_etcd_test(port port.py)
paddock_quick(etcd_port)
paddock_etcd_test(entry_point entry_point.py --shell $<TARGET_FILE:paddock>)
paddock_etcd_test(peer_port peer_port.py OnePort Certificates)
paddock_etcd_test(peer_port_upgrade peer_port.py --commit ${PADDOCK_PREVIOUS_RELEASE} Upgrade)
set_tests_properties(etcd_peer_port_upgrade PROPERTIES LABELS "etcd;versions" FIXTURES_REQUIRED previous_release)
paddock_etcd_test(members members.py Lifecycle)
paddock_etcd_test(members_faults members.py Faults)
paddock_etcd_test(members_upgrade members.py --commit ${PADDOCK_PREVIOUS_RELEASE} Upgrade)
set_tests_properties(etcd_members_upgrade PROPERTIES LABELS "etcd;versions" FIXTURES_REQUIRED previous_release)
paddock_etcd_test(member_directory member_directory.py --shell $<TARGET_FILE:paddock> Scripts)
# 0.3.0 is the last release that keeps its data beside `member`.
set(earlier_layout --shell $<TARGET_FILE:paddock> --shim "${CMAKE_BINARY_DIR}/bin/unsynced_shim.so" --commit db3e30b7)
paddock_etcd_test(member_directory_power_cuts earlier_layout.py ${earlier_layout} PowerCuts)
paddock_etcd_go_test(member_directory_upgrade earlier_layout.py ${earlier_layout} Upgrades)
set_tests_properties(etcd_member_directory_upgrade etcd_member_directory_power_cuts PROPERTIES LABELS "etcd;versions"
  FIXTURES_REQUIRED previous_release)
paddock_etcd_test(mixed_restore mixed_restore.py --shell $<TARGET_FILE:paddock> --commit ${PADDOCK_PREVIOUS_RELEASE})
set_tests_properties(etcd_mixed_restore PROPERTIES LABELS "etcd;versions" FIXTURES_REQUIRED previous_release)
paddock_etcd_test(replaced_members replaced_members.py --shell $<TARGET_FILE:paddock>)

paddock_etcd_go_test(differential_json differential.py Json)
paddock_etcd_go_test(differential_grpc differential.py Grpc)
paddock_etcd_go_test(go_clients go_clients.py)
paddock_etcd_go_test(tools tools.py)
paddock_etcd_go_test(linearizable_killed linearizable.py Killed)
paddock_etcd_go_test(linearizable_partitioned linearizable.py Partitioned)
paddock_etcd_go_test(kubernetes_imported kube_apiserver.py --shell $<TARGET_FILE:paddock> Imported)
paddock_etcd_go_test(kubernetes_undone kubernetes_undo.py --shell $<TARGET_FILE:paddock>)
paddock_etcd_go_test(snapshots snapshots.py --shell $<TARGET_FILE:paddock>)
paddock_etcd_go_test(restored_snapshots restored_snapshots.py --shell $<TARGET_FILE:paddock>)
paddock_etcd_go_test(member_directory_restores member_directory.py --shell $<TARGET_FILE:paddock> Restores)
paddock_etcd_go_test(manual etcd_manual.py --shell $<TARGET_FILE:paddock>)
paddock_etcd_test(kubernetes kube_apiserver.py Serving)
set_tests_properties(etcd_kubernetes PROPERTIES PROCESSORS 2)
paddock_etcd_test(kubernetes_recovery kube_recovery.py --shell $<TARGET_FILE:paddock>)
set_tests_properties(etcd_kubernetes_recovery PROPERTIES PROCESSORS 2)
paddock_etcd_test(kubeadm kubeadm.py)
set_tests_properties(etcd_kubeadm PROPERTIES PROCESSORS 2)
paddock_etcd_test(patroni patroni_cluster.py)
paddock_etcd_test(jetcd libraries.py Java)
paddock_etcd_test(aetcd libraries.py Python)
paddock_etcd_test(mixed_zookeeper mixed.py)

# It first builds the last version without the etcd API, which takes minutes.
paddock_etcd_test(mixed_earlier mixed.py --commit 2fd0d5c)
set_tests_properties(etcd_mixed_earlier PROPERTIES LABELS "etcd;versions" PROCESSORS 2 TIMEOUT 5460
  ENVIRONMENT PADDOCK_TEST_LIMIT_S=5400)
