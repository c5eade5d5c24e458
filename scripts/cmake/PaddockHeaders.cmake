# The headers of the static libraries that other projects get. Each stays for good, so add one only on purpose.
#
# In this tree, headers include each other by their path from the root, as in "client/client.h". A project that has a file of
# that name would shadow ours. The copies for other projects therefore use relative paths, which the compiler tries first.
set(PADDOCK_PUBLIC_HEADERS "")
macro(paddock_publish folder)
  foreach(paddock_header ${ARGN})
    list(APPEND PADDOCK_PUBLIC_HEADERS "${folder}/${paddock_header}")
  endforeach()
endmacro()

paddock_publish(protocol/base base64.h bytes.h bytes_pool.h check.h error_code.h host_port.h id_cache.h ids.h paths.h
  peer_silence.h random.h result.h summary.h text.h time.h)
paddock_publish(protocol/certs context_keys.h java_key_store.h java_trust.h key_files.h legacy_context.h openssl_handles.h
  pkcs12_store.h)
paddock_publish(protocol/errands errands.h inbox.h name_look_ups.h resolver.h stray_thread.h)
paddock_publish(protocol/jute codec.h endian.h frame_splitter.h reader.h receive_buffer.h types.h writer.h)
paddock_publish(protocol/client create_mode.h freshness.h keeper.h multi.h opcode.h owner.h password.h past_records.h
  ping_scan.h records.h server_question.h subtree_read.h)
paddock_publish(protocol/sasl digest_md5.h digest_md5_client.h exchange.h initiator.h kerberos_name.h keyed_hash.h
  local_names.h)
paddock_publish(protocol/gssapi acceptor.h credentials.h initiator.h runtime.h)
paddock_publish(protocol/services agent_details.h consul_locks.h instance_fields.h service_record.h)
paddock_publish(client/session credentials.h frames.h fresh_reads.h keepalive.h login.h outstanding.h session.h standing.h
  too_large.h watch_registry.h)
paddock_publish(client acl.h blocking_changes.h blocking_client.h blocking_loop.h changes.h client.h client_async.h
  co_await_check.h connect_string.h connection_state.h coroutine.h digest_login.h helpers.h kerberos_login.h limits.h listeners.h
  operations.h pipelined_reads.h thread_check.h tls_options.h tls_transport.h transaction.h transport.h versions.h)
paddock_publish(client/recipes background.h barrier.h bell.h blocking.h blocking_base.h blocking_data.h blocking_guard.h
  blocking_locks.h blocking_members.h check_url.h counter.h election.h group.h guard_owner.h health_check.h health_monitor.h
  hold.h instance_picker.h issued_holds.h leader_latch.h lease.h line.h lock.h locking_queue.h multi_lock.h
  naming.h own_node.h per_client.h persistent_node.h queue.h read_write_lock.h semaphore.h service_discovery.h
  service_instance.h service_provider.h service_registration.h session_heartbeat.h set_partitioner.h shared_value.h
  tree_cache.h uri_spec.h watch.h watch_end.h)

# Copies the public headers from the tree `root` to `destination`. Leaves a file alone if it is up to date.
function(paddock_copy_headers root destination)
  foreach(header IN LISTS PADDOCK_PUBLIC_HEADERS)
    file(READ "${root}/${header}" text)
    get_filename_component(folder "${root}/${header}" DIRECTORY)
    string(REGEX MATCHALL "\n#include \"[^\"]+\"" lines "${text}")
    foreach(line IN LISTS lines)
      string(REGEX REPLACE ".*\"(.+)\"" "\\1" included "${line}")
      if(NOT included IN_LIST PADDOCK_PUBLIC_HEADERS)
        message(FATAL_ERROR "${header} includes ${included}, which scripts/cmake/PaddockHeaders.cmake does not list")
      endif()
      file(RELATIVE_PATH relative "${folder}" "${root}/${included}")
      string(REPLACE "${line}" "\n#include \"${relative}\"" text "${text}")
    endforeach()
    set(copy "${destination}/${header}")
    set(present "")
    if(EXISTS "${copy}")
      file(READ "${copy}" present)
    endif()
    if(NOT present STREQUAL text)
      file(WRITE "${copy}" "${text}")
    endif()
  endforeach()
endfunction()
