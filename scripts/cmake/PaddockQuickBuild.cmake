# PADDOCK_QUICK_BUILD shortens the first build of a checkout. The "release" preset turns it on. Packages are built without it.
#
# It omits debug information (PaddockToolchain.cmake), compiles each module as one unit, and spends less on the optimization of
# code that serves no requests. Include this file after the modules and programs are defined, and before the tests.

# Every unit instantiates the same templates of Asio, JSON, fmt and the standard library, which takes longer than its own code.
# A sanitizer also instruments each copy.
get_property(modules GLOBAL PROPERTY PADDOCK_COMPILED_ROOMS)
if(PADDOCK_QUICK_BUILD OR PADDOCK_SANITIZE OR PADDOCK_PGO_PASS OR CMAKE_BUILD_TYPE STREQUAL "Coverage")
  set_target_properties(${modules} server_main PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
endif()
if(NOT PADDOCK_QUICK_BUILD)
  return()
endif()

# Compiles the targets with -${level}. clang and recent versions of gcc reject a header that was precompiled at another level.
function(paddock_optimize level)
  set_property(TARGET ${ARGN} APPEND PROPERTY COMPILE_OPTIONS -${level})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
    return()
  endif()
  foreach(target IN LISTS ARGN)
    get_target_property(pch ${target} PRECOMPILE_HEADERS_REUSE_FROM)
    if(NOT TARGET ${pch}_${level})
      get_target_property(headers ${pch} PRECOMPILE_HEADERS)
      get_target_property(libraries ${pch} LINK_LIBRARIES)
      list(FILTER headers INCLUDE REGEX "^<")
      paddock_pch(${pch}_${level} HEADERS ${headers} <nlohmann/json.hpp> LINKS ${libraries} nlohmann_json::nlohmann_json)
      target_compile_options(${pch}_${level} PRIVATE -${level})
    endif()
    set_property(TARGET ${target} PROPERTY PRECOMPILE_HEADERS_REUSE_FROM ${pch}_${level})
  endforeach()
endfunction()

# Moves the sources of `target` that match `pattern` into a library of their own, which is not optimized.
function(paddock_split_unoptimized target pattern)
  get_target_property(sources ${target} SOURCES)
  set(moved ${sources})
  list(FILTER moved INCLUDE REGEX "${pattern}")
  list(REMOVE_ITEM sources ${moved})
  set_property(TARGET ${target} PROPERTY SOURCES ${sources})
  add_library(${target}_setup STATIC ${moved})
  target_include_directories(${target}_setup PRIVATE $<TARGET_PROPERTY:${target},INCLUDE_DIRECTORIES>)
  target_compile_definitions(${target}_setup PRIVATE $<TARGET_PROPERTY:${target},COMPILE_DEFINITIONS>)
  get_target_property(libraries ${target} LINK_LIBRARIES)
  target_link_libraries(${target}_setup PRIVATE ${libraries} ${ARGN})
  set_property(TARGET ${target} APPEND PROPERTY LINK_LIBRARIES ${target}_setup)
  set_property(TARGET ${target} APPEND PROPERTY INTERFACE_LINK_LIBRARIES ${target}_setup)
  target_precompile_headers(${target}_setup REUSE_FROM paddock_pch_asio)
  set_target_properties(${target}_setup PROPERTIES UNITY_BUILD ${PADDOCK_UNITY} UNITY_BUILD_BATCH_SIZE 0)
  paddock_optimize(O0 ${target}_setup)
endfunction()

# These modules parse configuration, render reports or wait for a server.
set(lightly_optimized client client_cli client_four_letter client_recipes client_program_agent client_program_agent_port
  client_program_shell client_program_offline client_program_init client_program_tree
  paddock_shared protocol_config protocol_gssapi protocol_http protocol_reports
  server_config server_config_settings server_confinement server_console server_etcd_entry server_etcd_entry_start server_startup)
# These serve monitoring and logins, or read whole logs.
set(moderately_optimized protocol_sasl server_admin server_admin_service server_inspect server_logging)
if(CMAKE_BUILD_TYPE STREQUAL "Draft")
  # Any other level would add work.
elseif(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  paddock_optimize(Og ${lightly_optimized})
  paddock_optimize(O1 ${moderately_optimized})
else()
  # clang's -Og and -O1 save only a tenth of the time of -O2.
  list(APPEND lightly_optimized protocol_certs protocol_errands protocol_sasl server_admin server_admin_service server_recovery)
  list(REMOVE_ITEM lightly_optimized client_program_agent)  # it serves Consul's API
  paddock_optimize(O0 ${lightly_optimized})
  paddock_split_unoptimized(server_main "/server/main/(commands/|ensemble/recovery_watch|program|serve|reload)")
  paddock_split_unoptimized(server_etcd_adapter "/etcd_(admin_requests|metrics|overview)\\.cpp")
  paddock_split_unoptimized(client_program_bench "/(lock_load|report)\\.cpp" client_program_bench)
endif()

# The console sorts directories of 200,000 names, which takes seconds without optimization.
set_source_files_properties("${CMAKE_SOURCE_DIR}/server/console/name_order.cpp" TARGET_DIRECTORY server_console PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS -O2)

# The largest unit must fit into the memory that scripts/jobs allows for a compiler.
target_compile_options(client_program_shell PRIVATE $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-expand=30>)

# The linker keeps the first copy of a template or inline function, so the fully optimized modules must come first.
function(paddock_link_first program)
  get_target_property(libraries ${program} LINK_LIBRARIES)
  set_property(TARGET ${program} PROPERTY LINK_LIBRARIES ${ARGN} ${libraries})
endfunction()
list(REMOVE_ITEM modules ${lightly_optimized} ${moderately_optimized})
list(FILTER modules EXCLUDE REGEX "^client")
paddock_link_first(paddockd paddock_asio ${modules})
paddock_link_first(paddock paddock_asio client_program_bench client_session server_store znode protocol_client
  server_http server_net server_discovery protocol_services protocol_json)

# g++ and clang 14 give different linker names to some specializations of Asio's executors. A program that g++ compiles with
# BOOST_ASIO_SEPARATE_COMPILATION needs those of g++. They are weak, because asio_impl.cpp defines the names that agree.
if(NOT PADDOCK_USER_COMPILER STREQUAL CMAKE_CXX_COMPILER)
  add_custom_command(OUTPUT asio_gcc_names.o COMMAND_EXPAND_LISTS VERBATIM
    DEPENDS "$<$<TARGET_EXISTS:check_inputs>:${CMAKE_BINARY_DIR}/inputs/stamp>"  # PaddockInputs.cmake
    COMMAND "${PADDOCK_USER_COMPILER}" -std=c++20 -O1 -fPIC -w -DBOOST_ASIO_SEPARATE_COMPILATION -DBOOST_ASIO_NO_DEPRECATED
      "-DBOOST_ASIO_DECL=__attribute__((weak))" "-I$<JOIN:$<TARGET_PROPERTY:Boost::headers,INTERFACE_INCLUDE_DIRECTORIES>,;-I>"
      -include boost/asio/impl/any_io_executor.ipp -include boost/asio/impl/any_completion_executor.ipp
      -x c++ -c /dev/null -o asio_gcc_names.o)
  target_sources(paddock_asio PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/asio_gcc_names.o")
endif()
