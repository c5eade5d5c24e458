# The recipes of the C++ client beside kazoo's, and under faults (docs/internals/testing.md). By hand:
# tests/recipes/recipes.py SERVER --agent build/bin/agent, where SERVER is a program or `apache`.
# Agents with a sanitizer, against the release build's server: ctest --test-dir build/asan -L recipes.
if(NOT PADDOCK_PYTHON)
  return()
endif()

foreach(agent agent sharing_agent)
  paddock_test_client(${agent} SOURCES ${agent}.cpp LINKS client/recipes)
endforeach()

add_custom_target(client_programs DEPENDS agent sharing_agent client_tour)

function(paddock_recipes_test name script)
  paddock_directory_test(${name} "${CMAKE_CURRENT_SOURCE_DIR}/${script}" ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS recipes)
endfunction()

# Each with one server and with three of them.
function(paddock_recipes_tests suffix server)
  paddock_recipes_test(recipes${suffix} recipes.py ${server} --agent $<TARGET_FILE:agent>)
  paddock_recipes_test(recipes_three${suffix} recipes.py ${server} --agent $<TARGET_FILE:agent> --servers 3)
  paddock_recipes_test(recipes_ensemble${suffix} ensemble.py ${server} --agent $<TARGET_FILE:agent>)
  paddock_recipes_test(sharing${suffix} sharing.py ${server} --agent $<TARGET_FILE:sharing_agent>)
  paddock_recipes_test(sharing_three${suffix} sharing.py ${server} --agent $<TARGET_FILE:sharing_agent> --servers 3)
  if(NOT PADDOCK_SANITIZE)
    paddock_recipes_test(guarded${suffix} guarded.py ${server} --shell $<TARGET_FILE:paddock>)
    paddock_recipes_test(recipes_at_scale${suffix} at_scale.py ${server} --agent $<TARGET_FILE:agent>
      --sharing-agent $<TARGET_FILE:sharing_agent> --shell $<TARGET_FILE:paddock>)
  endif()
endfunction()

paddock_recipes_tests(_apache apache)
if(PADDOCK_SANITIZE)
  paddock_recipes_tests("" "${CMAKE_SOURCE_DIR}/build/bin/paddockd")
elseif(TARGET paddockd)
  paddock_recipes_tests("" $<TARGET_FILE:paddockd>)
  paddock_recipes_test(curator curator.py $<TARGET_FILE:paddockd> --agent $<TARGET_FILE:agent>
    --sharing-agent $<TARGET_FILE:sharing_agent>)
  paddock_recipes_test(steady_holders steady_holders.py $<TARGET_FILE:paddockd> --shell $<TARGET_FILE:paddock>)
  paddock_recipes_test(recipes_failover ensemble.py $<TARGET_FILE:paddockd> --agent $<TARGET_FILE:agent>
    OnThreeServers.test_a_lock_has_one_holder_and_fences_increase)
  paddock_recipes_test(guarded_token guarded.py $<TARGET_FILE:paddockd> --shell $<TARGET_FILE:paddock>
    Guarded.test_the_command_gets_fence_and_node_and_its_exit_code_is_passed_on)
endif()

if(TARGET paddockd AND NOT PADDOCK_SANITIZE)
  paddock_test_client(leader_service SOURCES leader_service.cpp LINKS client/recipes)
  paddock_test_client(blocking_calls LINKS client/recipes SOURCES library/blocking_calls.cpp
    library/blocking_client_checks.cpp library/blocking_recipe_checks.cpp library/handover_checks.cpp)
  paddock_unity(blocking_calls)
  paddock_recipes_test(lock_handover leadership.py $<TARGET_FILE:paddockd> --checks $<TARGET_FILE:blocking_calls> Handover)
  paddock_recipes_test(leadership leadership.py $<TARGET_FILE:paddockd> --service $<TARGET_FILE:leader_service> ThreeInstances)
  paddock_recipes_test(leadership_apache leadership.py apache --service $<TARGET_FILE:leader_service> ThreeInstances)
  set_tests_properties(leadership_apache PROPERTIES TIMEOUT 1000 ENVIRONMENT PADDOCK_TEST_LIMIT_S=900)
endif()

# Projects of their own: the client library under a sanitizer, built with the compiler of the packages, and the manual's examples.
if(TARGET paddockd AND NOT PADDOCK_SANITIZE)
  function(paddock_sanitized_client_test name sanitizer)
    paddock_directory_test(${name} "${CMAKE_CURRENT_SOURCE_DIR}/sanitized.py" $<TARGET_FILE:paddockd>
      --build "${CMAKE_BINARY_DIR}/${name}" --cmake "${CMAKE_COMMAND}" --compiler /usr/bin/g++ ${ARGN})
    paddock_prerequisite(${name} COMMAND tests/runner/build project tests/recipes/library "${CMAKE_BINARY_DIR}/${name}"
      -DSANITIZER=${sanitizer} -DCMAKE_CXX_COMPILER=/usr/bin/g++ -DPADDOCK_DISTRIBUTION_COMPILER=ON --target natural_calls blocking_calls)
    set_tests_properties(${name} PROPERTIES LABELS sanitizer PROCESSORS 2 TIMEOUT 1900 ENVIRONMENT PADDOCK_TEST_LIMIT_S=1800)
  endfunction()
  paddock_sanitized_client_test(client_under_asan address)
  paddock_sanitized_client_test(client_under_tsan thread BlockingInterface)

  paddock_directory_test(client_manual "${CMAKE_CURRENT_SOURCE_DIR}/manual.py" $<TARGET_FILE:paddockd>
    --build "${CMAKE_BINARY_DIR}" --cmake "${CMAKE_COMMAND}" --compiler "${CMAKE_CXX_COMPILER}")
  set_tests_properties(client_manual PROPERTIES LABELS recipes PROCESSORS 2)
endif()
