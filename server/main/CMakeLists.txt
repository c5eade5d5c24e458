# paddockd: start-up, the event loop, and the wiring of the modules.
paddock_sources(main_sources server/main)
add_executable(paddockd ${main_sources})
paddock_unity(paddockd)
paddock_large_units(paddockd)
target_precompile_headers(paddockd REUSE_FROM paddock_pch_asio)
paddock_export_path(paddockd PRIVATE server/main)
paddock_link(paddockd PRIVATE server/admin/service server/config/settings server/confinement server/discovery/port server/etcd
  server/etcd_entry server/etcd/port server/inspect server/logging server/net server/peer_identity server/recovery server/replica server/store server/system server/zookeeper/port)
# operator new reads a thread-local variable. With -fPIC alone, the compiler prepares a function call for that.
target_compile_options(paddockd PRIVATE -ftls-model=initial-exec)
if(PADDOCK_SANITIZE)
  target_compile_definitions(paddockd PRIVATE PADDOCK_SYSTEM_ALLOCATOR)  # see allocation.cpp
endif()
# Under this name the program takes etcd's flags (docs/etcd-entry-point.md).
add_custom_command(TARGET paddockd POST_BUILD
  COMMAND "${CMAKE_COMMAND}" -E create_symlink paddockd "$<TARGET_FILE_DIR:paddockd>/etcd")
