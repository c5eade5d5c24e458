# The stage of every test. The first pattern that matches a test's name, or DIRECTORY/NAME, decides.
# A new stage also needs a test preset in CMakePresets.json, whose order is that of the release check.

# scripts/test, and plain ctest. These tests must pass on any machine.
paddock_stage(quick
  unit/protocol_* unit/server_* unit/client* znode isolation tests_support_registers scenarios sim_fixed_seeds fuzz_replay_*
  kazoo differential differential_comparison libraries_c apache_keys documented_keys interop_together
  kill power_cut ensemble_killed rolling_restart rot_shortened single_threaded_mixed_load
  leader_priority_settings voter_links_hosts keeper_basics undelete undo_model
  admin_access admin_json_input admin_commands admin_constant_metrics admin_metrics admin_port_list admin_quotas console_questions
  etcd_basics etcd_port etcd_writers discovery_ports agent_basics
  recipes recipes_at_scale recipes_failover lock_handover facade facade_package facade_races
  python_api python_concurrency python_examples python_fixture python_processes
  shell_advice shell_minimum_hold shell_profiles shell_server_pages shell_signals shell_transcripts shell_tree_rules shell_readers
  readme tutorial documented_values dev_server init quickstart dependencies packages_entry_point)

# CI adds the next three stages.
paddock_stage(long
  # The simulators, their checkers, the runs that detect the mutants, and the model
  sim_checkers sim_voter_changes recipe_sim peer_sim peer_sim_* mutant_records model model_switches model_runner
  # Consensus on real servers
  ensemble_stopped ensemble_restarted reconfig_members stalled_leader histories_replaced partition default_failover
  waits running_recovery reused_data_restored reused_data_staging reused_data_trial follower_commit stale_names
  reused_data_moved duplicate_ids growth growth_tls lost_packets_candidate server_ids lone_member
  # Storage and memory
  backups stored_formats start_outcomes scrub_readers memory_faults diverged_replicas faults_disks slow_disk_reports
  long_tail mounts journal history_values clock_steps
  memory_returns response_memory slow_senders unread_clients watch_memory receive_buffers large_requests refusals_short run_as_root tree_import
  # Other programs as the reference
  apache_settings tls_trust tls_differential_short interop_session_timeouts interop_together_3.10.0 interop_fetch_3.10.0
  # Access control
  revoked_certificates shared_address shared_settings isolated_servers manual_isolation isolation_mutants_apply console_undo_plans
  # etcd's and Consul's APIs
  etcd_members etcd_replaced_members etcd_memory etcd_differential_grpc etcd_linearizable_killed
  agent_locks agent_stale_reads agent_dead_hosts agent_dead_servers agent_healthy_hosts
  # The libraries, the shell and the manual's procedures
  restored_locks followed_failover guarded_token facade_elections facade_random facade_restarts install
  python_frameworks python_sessions python_interoperation python_api_apache python_exits python_restarts python_bursts python_pipelining
  python_services
  python_queues python_coordination python_watches python_directories
  shell_exports shell_tree_faults shell_tree_outcomes shell_random_mirrors shell_options shell_waiting manual_revocation manual_site manual_jobs
  history_range shell_cleanup manual_installer manual_omissions_* manual_systemd)

paddock_stage(asan asan_use_after_return sanitized_*)

paddock_stage(lint
  new_files changed_files_tidy python_types wrong_arrow_* citations manual_form promises case_selection
  release_number runner clean_environment lint_check citations_check mutants_check benchmark_method build_scripts system_upgrade)

# The release check adds the rest.
paddock_stage(memory asan_* fuzz_new_inputs client_under_asan)
paddock_stage(tsan tsan_* *_under_tsan*)
paddock_stage(mutants mutants_killed isolation_mutants)
paddock_stage(upgrade *_upgrade etcd_member_directory_power_cuts etcd_mixed_restore
  agent_previous_release facade_older_binary facade_other_libraries manual_jobs_all)
paddock_stage(package packages_* python_wheel python_source_installs embedded)
paddock_stage(sources new_files_tidy distribution_compiler dev_preset)
paddock_stage(platforms fresh_debian_* restricted_machine)
paddock_stage(faults process/* sim/* recipe_sim/* model/*)
paddock_stage(peers compat/* interop/* etcd/* manual_private_nodes)
paddock_stage(features admin/* console/* discovery/* recipes/* facade/* python/* shell/* manual/*)
