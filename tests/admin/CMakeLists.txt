# What operators' tools ask a server over HTTP (docs/monitoring.md). By hand: tests/admin/<test> SERVER, where SERVER is a
# program, `apache`, or `apache-3.9.5`.
if(NOT PADDOCK_PYTHON OR NOT TARGET paddockd)
  return()
endif()

function(paddock_admin_test name)
  paddock_directory_test(${name} "${CMAKE_CURRENT_SOURCE_DIR}/${ARGN}" $<TARGET_FILE:paddockd>)
  set_tests_properties(${name} PROPERTIES LABELS admin)
endfunction()

paddock_admin_test(admin_commands commands.py)
paddock_admin_test(admin_metrics metrics.py)
paddock_admin_test(admin_monitoring monitoring.py)
paddock_admin_test(admin_findings findings.py)
paddock_admin_test(admin_ports ports.py)
paddock_admin_test(admin_logins logins.py)
paddock_admin_test(admin_restore restore.py)
paddock_admin_test(admin_health health.py)
paddock_admin_test(admin_all_clear all_clear.py)
paddock_admin_test(admin_access access.py)
paddock_admin_test(admin_port_list port_list.py)
paddock_quick(admin_port_list admin_commands admin_metrics admin_access)
