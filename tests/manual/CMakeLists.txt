# The README and the manual: their examples run, and their links lead to the right sections.
if(NOT PADDOCK_PYTHON)
  return()
endif()

paddock_add_test(NAME manual_form COMMAND ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/form.py")
set_tests_properties(manual_form PROPERTIES LABELS unit TIMEOUT 300)
paddock_add_test(NAME manual_site COMMAND ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/website.py")
set_tests_properties(manual_site PROPERTIES TIMEOUT 900)

if(TARGET paddockd AND TARGET paddock AND NOT PADDOCK_SANITIZE)
  set(readme "${CMAKE_CURRENT_SOURCE_DIR}/readme.py" $<TARGET_FILE:paddockd> --build "${CMAKE_BINARY_DIR}")
  paddock_directory_test(readme ${readme} Examples)
  paddock_directory_test(tutorial ${readme} Tutorial)
  paddock_directory_test(readme_cpp ${readme} --compiler "${CMAKE_CXX_COMPILER}" Compiled)
  paddock_directory_test(documented_values "${CMAKE_CURRENT_SOURCE_DIR}/values.py" $<TARGET_FILE:paddockd>)
  set_tests_properties(readme tutorial documented_values PROPERTIES LABELS shell)
  set_tests_properties(readme_cpp PROPERTIES LABELS recipes)

  paddock_directory_test(dev_server "${CMAKE_CURRENT_SOURCE_DIR}/dev_server.py" $<TARGET_FILE:paddockd> DevServer)
  paddock_directory_test(dev_server_fixtures "${CMAKE_CURRENT_SOURCE_DIR}/dev_server.py" $<TARGET_FILE:paddockd> Fixtures)
  paddock_directory_test(init "${CMAKE_CURRENT_SOURCE_DIR}/init.py" $<TARGET_FILE:paddockd>)
  set_tests_properties(dev_server dev_server_fixtures init PROPERTIES LABELS shell)
  set(secure "${CMAKE_CURRENT_SOURCE_DIR}/secure_ensemble.py" $<TARGET_FILE:paddockd> --build "${CMAKE_BINARY_DIR}")
  paddock_directory_test(secure_ensemble_setup ${secure} Setup)
  paddock_directory_test(secure_ensemble_clients ${secure} --compiler "${CMAKE_CXX_COMPILER}" Clients)
  paddock_directory_test(secure_ensemble_jobs ${secure} Jobs)
  set_tests_properties(secure_ensemble_setup secure_ensemble_clients secure_ensemble_jobs PROPERTIES LABELS packages)

  set(jobs "${CMAKE_CURRENT_SOURCE_DIR}/jobs.py" $<TARGET_FILE:paddockd> --commit ${PADDOCK_PREVIOUS_RELEASE})
  paddock_directory_test(manual_jobs ${jobs} ShownOutput Catalog SecureEnsemble Migration.test_debians_zookeeper_is_replaced_in_place)
  paddock_directory_test(manual_jobs_all ${jobs} SecureEnsemble Disaster Password PlainEnsemble Upgrade Migration)
  paddock_directory_test(manual_monitoring ${jobs} Monitoring)  # it is skipped without Prometheus
  set_tests_properties(manual_jobs manual_jobs_all manual_monitoring PROPERTIES LABELS packages)
  set(security "${CMAKE_CURRENT_SOURCE_DIR}/security_jobs.py" $<TARGET_FILE:paddockd>)
  paddock_directory_test(manual_security_jobs ${security} RunningEnsemble Mistakes)
  paddock_directory_test(manual_private_nodes ${security} PrivateNodes)  # it is skipped without Curator and Kafka
  set_tests_properties(manual_security_jobs manual_private_nodes PROPERTIES LABELS packages)
  paddock_needs_commit(${PADDOCK_PREVIOUS_RELEASE} manual_jobs_all)
  set_tests_properties(manual_jobs_all PROPERTIES TIMEOUT 3600 ENVIRONMENT PADDOCK_TEST_LIMIT_S=3540)

  set(isolation "${CMAKE_CURRENT_SOURCE_DIR}/isolation_jobs.py" $<TARGET_FILE:paddockd>)
  set(last_release_without_isolation 77010994)  # 0.6.0
  paddock_directory_test(manual_isolation ${isolation} Running)
  paddock_directory_test(manual_isolation_upgrade ${isolation} --commit ${last_release_without_isolation} Upgraded)
  set_tests_properties(manual_isolation manual_isolation_upgrade PROPERTIES LABELS packages)
  paddock_needs_commit(${last_release_without_isolation} manual_isolation_upgrade)

  set(keys "${CMAKE_CURRENT_SOURCE_DIR}/init_jobs.py" $<TARGET_FILE:paddockd>)
  set(first_release_with_init d2a40ff7)  # 0.5.0
  paddock_directory_test(manual_revocation ${keys} Revocation)
  paddock_directory_test(manual_keys ${keys} Rotation Rebuild Members)
  paddock_directory_test(manual_keys_upgrade ${keys} --commit ${first_release_with_init} Upgraded)
  set_tests_properties(manual_revocation manual_keys manual_keys_upgrade PROPERTIES LABELS packages)
  paddock_needs_commit(${first_release_with_init} manual_keys_upgrade)
  set_tests_properties(manual_keys manual_keys_upgrade PROPERTIES TIMEOUT 1800 ENVIRONMENT PADDOCK_TEST_LIMIT_S=1740)

  set(installer "${CMAKE_CURRENT_SOURCE_DIR}/installer.py" $<TARGET_FILE:paddockd> --shim "${CMAKE_BINARY_DIR}/bin/clock_shim.so")
  paddock_directory_test(manual_installer ${installer} OneServer Restored)
  paddock_directory_test(manual_omissions_password ${installer} Omissions.test_each_command_of_revoke_admin)
  paddock_directory_test(manual_omissions_cas ${installer} Omissions.test_each_command_of_new_ca)
  set_tests_properties(manual_installer manual_omissions_password manual_omissions_cas PROPERTIES LABELS packages)

  set(service "${CMAKE_CURRENT_SOURCE_DIR}/service.py" $<TARGET_FILE:paddockd>)
  paddock_directory_test(manual_systemd ${service} Units OneHost)
  paddock_directory_test(manual_reboots ${service} Reboots)
  set_tests_properties(manual_systemd manual_reboots PROPERTIES LABELS packages)
endif()
