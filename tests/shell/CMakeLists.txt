# `paddock` as people and scripts use it (docs/internals/testing.md). By hand: tests/shell/<test> SERVER --shell build/bin/paddock,
# where SERVER is a program or `apache`.
if(NOT PADDOCK_PYTHON OR PADDOCK_SANITIZE)
  return()
endif()

# ARGN: the cases; without, all.
function(paddock_shell_test name script server)
  paddock_directory_test(${name} "${CMAKE_CURRENT_SOURCE_DIR}/${script}" ${server} --shell $<TARGET_FILE:paddock> ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS shell)
endfunction()

paddock_shell_test(shell_commands_apache commands.py apache Scripts Trees Watching Ensemble)
paddock_shell_test(shell_creating_apache creating.py apache)
paddock_shell_test(shell_files_apache files.py apache)
if(TARGET paddockd)
  paddock_shell_test(shell_random_mirrors_apache tree_rules.py apache RandomMirrors)
  paddock_shell_test(shell_files files.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_commands commands.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_mistakes mistakes.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_creating creating.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_zkcli_script zkcli_script.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_completion completion.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_profiles profiles.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_minimum_hold minimum_hold.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_copies copies.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_tree_outcomes tree_outcomes.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_tree_rules tree_rules.py $<TARGET_FILE:paddockd> Rules Warnings)
  paddock_shell_test(shell_random_mirrors tree_rules.py $<TARGET_FILE:paddockd> RandomMirrors)
  paddock_shell_test(shell_signals signals.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_terminal terminal.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_transcripts transcripts.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_zkcli zkcli.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_options options.py $<TARGET_FILE:paddockd>)
  paddock_shell_test(shell_advice advice.py $<TARGET_FILE:paddockd> Logins Hints)
  # Not quick: the shell gives its probes two seconds, which a very busy machine can exceed.
  paddock_shell_test(shell_diagnoses advice.py $<TARGET_FILE:paddockd> FailedConnections)
  foreach(name transcripts options)
    paddock_asan_test(sanitized_shell_${name} paddock
      "${CMAKE_SOURCE_DIR}/tests/harness/in_directory" "${CMAKE_BINARY_DIR}/black-box/sanitized_shell_${name}"
      ${PADDOCK_PYTHON} "${CMAKE_CURRENT_SOURCE_DIR}/${name}.py" $<TARGET_FILE:paddockd> --shell "${asan_bin}/paddock")
  endforeach()
endif()
