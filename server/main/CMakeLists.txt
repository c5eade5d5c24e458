# paddockd: start-up, the event loop, and the wiring of the modules.
paddock_sources(main_sources server/main)
list(FILTER main_sources EXCLUDE REGEX "/(main|allocation)\\.cpp$")
# Objects precede all archives on the linker's command line, which PaddockQuickBuild.cmake relies on.
add_library(server_main OBJECT ${main_sources})
paddock_unity(server_main)
paddock_large_units(server_main)
target_precompile_headers(server_main REUSE_FROM paddock_pch_asio)
paddock_export_path(server_main PUBLIC server/main)
paddock_link(server_main PUBLIC server/admin/service server/config/settings server/confinement server/discovery/port server/etcd
  server/etcd_adapter server/etcd_entry/start server/etcd/port server/inspect server/logging server/net server/peer_identity server/recovery server/replica
  server/startup server/store server/system server/zookeeper/port)

add_executable(paddockd main.cpp allocation.cpp)
target_precompile_headers(paddockd REUSE_FROM paddock_pch_asio)
target_link_libraries(paddockd PRIVATE server_main)
# operator new reads a thread-local variable. With -fPIC alone, the compiler prepares a function call for that.
target_compile_options(server_main PUBLIC -ftls-model=initial-exec)
if(PADDOCK_SANITIZE)
  target_compile_definitions(paddockd PRIVATE PADDOCK_SYSTEM_ALLOCATOR)  # see allocation.cpp
endif()
# Under this name the program takes etcd's flags (docs/etcd.md#start-with-etcds-flags).
add_custom_command(TARGET paddockd POST_BUILD
  COMMAND "${CMAKE_COMMAND}" -E create_symlink paddockd "$<TARGET_FILE_DIR:paddockd>/etcd")
