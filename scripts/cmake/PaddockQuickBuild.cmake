# PADDOCK_QUICK_BUILD shortens the first build of a checkout. The "release" preset turns it on. Packages are built without it.
#
# It omits debug information (PaddockToolchain.cmake), compiles each module as one unit, and spends less on the optimization of
# code that serves no requests. Include this file after the modules and programs are defined, and before the tests.

# Every unit instantiates the same templates of Asio, JSON, fmt and the standard library, which takes longer than its own code.
# A sanitizer also instruments each copy.
get_property(modules GLOBAL PROPERTY PADDOCK_COMPILED_ROOMS)
if(PADDOCK_QUICK_BUILD OR PADDOCK_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL "Coverage")
  set_target_properties(${modules} paddockd PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
endif()
if(NOT PADDOCK_QUICK_BUILD)
  return()
endif()

# Compiles the targets with -${level}. Recent versions of gcc reject a header that was precompiled at another level.
function(paddock_optimize level)
  set_property(TARGET ${ARGN} APPEND PROPERTY COMPILE_OPTIONS -${level})
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
    return()
  endif()
  foreach(target IN LISTS ARGN)
    get_target_property(pch ${target} PRECOMPILE_HEADERS_REUSE_FROM)
    if(NOT TARGET ${pch}_${level})
      get_target_property(headers ${pch} PRECOMPILE_HEADERS)
      get_target_property(libraries ${pch} LINK_LIBRARIES)
      paddock_pch(${pch}_${level} HEADERS ${headers} LINKS ${libraries})
      target_compile_options(${pch}_${level} PRIVATE -${level})
    endif()
    set_property(TARGET ${target} PROPERTY PRECOMPILE_HEADERS_REUSE_FROM ${pch}_${level})
  endforeach()
endfunction()

# These modules parse configuration, render reports or wait for a server.
set(lightly_optimized client client_agent client_agent_port client_four_letter client_recipes client_shell client_tools
  paddock_shared protocol_config protocol_gssapi protocol_http protocol_reports
  server_config server_config_settings server_confinement server_console server_etcd_entry)
# These serve monitoring and logins, or read whole logs.
set(moderately_optimized protocol_sasl server_admin server_admin_service server_inspect server_logging)
if(NOT CMAKE_BUILD_TYPE STREQUAL "Draft")  # there, these levels would add work and invalidate the precompiled headers
  paddock_optimize(Og ${lightly_optimized})
  paddock_optimize(O1 ${moderately_optimized})
endif()

# The largest unit must fit into the memory that scripts/jobs allows for a compiler.
target_compile_options(client_shell PRIVATE $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-expand=30>)

# The linker keeps the first copy of a template or inline function, so the fully optimized modules must come first.
function(paddock_link_first program)
  get_target_property(libraries ${program} LINK_LIBRARIES)
  set_property(TARGET ${program} PROPERTY LINK_LIBRARIES ${ARGN} ${libraries})
endfunction()
list(REMOVE_ITEM modules ${lightly_optimized} ${moderately_optimized})
list(FILTER modules EXCLUDE REGEX "^client")
paddock_link_first(paddockd paddock_asio ${modules})
paddock_link_first(paddock paddock_asio client_bench client_session server_store znode protocol_client)
