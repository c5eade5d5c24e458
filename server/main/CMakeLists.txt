# paddockd: the composition root. What its version line says about the build is fixed when CMake runs.
string(TIMESTAMP PADDOCK_BUILD_TIME "%Y-%m-%d %H:%M UTC" UTC)
configure_file(version.cpp.in "${CMAKE_CURRENT_BINARY_DIR}/version.cpp" @ONLY)

paddock_sources(main_sources server/main)
add_executable(paddockd ${main_sources} "${CMAKE_CURRENT_BINARY_DIR}/version.cpp")
# By itself: it changes whenever CMake runs, and a whole unit would be compiled again with it.
set_source_files_properties("${CMAKE_CURRENT_BINARY_DIR}/version.cpp" PROPERTIES SKIP_PRECOMPILE_HEADERS ON
  SKIP_UNITY_BUILD_INCLUSION ON)
paddock_unity(paddockd)
paddock_large_units(paddockd)
target_precompile_headers(paddockd REUSE_FROM paddock_pch_asio)
paddock_export_path(paddockd PRIVATE server/main)
paddock_link(paddockd PRIVATE server/config server/confinement protocol/gssapi server/net server/http server/admin server/console server/replica server/store spdlog::spdlog
  paddock_asio)
