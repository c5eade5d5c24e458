# Service discovery (docs/discovery.md). By hand: tests/discovery/<test> build/bin/paddockd --shell build/bin/paddock.
if(NOT PADDOCK_PYTHON OR NOT TARGET paddockd OR PADDOCK_SANITIZE)
  return()
endif()

foreach(test ports registration consumers)
  paddock_directory_test(discovery_${test} "${CMAKE_CURRENT_SOURCE_DIR}/${test}.py" $<TARGET_FILE:paddockd>
    --shell $<TARGET_FILE:paddock>)
  set_tests_properties(discovery_${test} PROPERTIES LABELS discovery)
endforeach()

paddock_directory_test(discovery_benchmark "${CMAKE_SOURCE_DIR}/scripts/bench-discovery" --short --server $<TARGET_FILE:paddockd>)
paddock_directory_test(fleet_benchmark "${CMAKE_SOURCE_DIR}/scripts/bench-fleet" --short --server $<TARGET_FILE:paddockd>
  --shell $<TARGET_FILE:paddock>)
set_tests_properties(discovery_benchmark fleet_benchmark PROPERTIES LABELS discovery)

# `paddock agent`: paddock_agent_test(name program [class]). A test whose peer cannot be had is skipped.
function(paddock_agent_test name program)
  paddock_directory_test(agent_${name} "${CMAKE_CURRENT_SOURCE_DIR}/${program}" $<TARGET_FILE:paddockd>
    --shell $<TARGET_FILE:paddock> ${ARGN})
  set_tests_properties(agent_${name} PROPERTIES LABELS discovery TIMEOUT 1200)
endfunction()
paddock_agent_test(basics agent_api.py Basics)
paddock_agent_test(keys agent_api.py Keys)
paddock_agent_test(services agent_api.py Services)
paddock_agent_test(nodes agent_nodes.py Nodes)
paddock_agent_test(catalog agent_nodes.py Catalog)
paddock_agent_test(grpc agent_nodes.py Grpc)
paddock_agent_test(dead_hosts agent_hosts.py DeadHosts)
paddock_agent_test(dead_servers agent_hosts.py DeadServers)
paddock_agent_test(healthy_hosts agent_hosts.py HealthyHosts)
paddock_agent_test(locks agent_api.py Locks)
paddock_agent_test(differential agent_differential.py)
paddock_agent_test(consul_commands agent_clients.py ConsulCommands)
paddock_agent_test(load agent_fleet.py Load Apache)
paddock_agent_test(outages agent_fleet.py Outages)
paddock_agent_test(stale_reads agent_fleet.py Outages.test_stale_reads_use_a_survivor_that_serves_nobody_else)
paddock_agent_test(previous_release agent_fleet.py --commit ${PADDOCK_RELEASE_0_3} PreviousRelease)
paddock_needs_commit(${PADDOCK_RELEASE_0_3} agent_previous_release)
paddock_agent_test(terraform agent_clients.py Terraform)
paddock_agent_test(vault agent_clients.py Vault)
paddock_agent_test(consul_template agent_clients.py ConsulTemplate)
paddock_agent_test(spring agent_clients.py Spring)
paddock_agent_test(patroni agent_clients.py Patroni)
