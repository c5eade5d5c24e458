# paddock_shared_library(LINKS...): the target paddock_shared, which is libpaddock.so with <paddock/paddock.h> and
# <paddock/testing.h>. It contains the static libraries in LINKS and exports nothing of them.
#
# The soname and the inline namespace v2 of those headers stand for one binary interface (client/README.md).
set(PADDOCK_SOVERSION 2)

function(paddock_shared_library)
  set(folder "${PROJECT_SOURCE_DIR}/client/facade")
  paddock_sources(sources client/facade)
  add_library(paddock_shared SHARED ${sources})
  target_link_libraries(paddock_shared PRIVATE ${ARGN})
  target_include_directories(paddock_shared INTERFACE "$<BUILD_INTERFACE:${folder}/headers>")
  target_include_directories(paddock_shared BEFORE PRIVATE "${folder}/headers")
  target_compile_features(paddock_shared PRIVATE cxx_std_23 INTERFACE cxx_std_20)
  set_target_properties(paddock_shared PROPERTIES OUTPUT_NAME paddock EXPORT_NAME paddock SOVERSION ${PADDOCK_SOVERSION}
    DEFINE_SYMBOL "" CXX_EXTENSIONS OFF CXX_SCAN_FOR_MODULES OFF UNITY_BUILD_BATCH_SIZE 0 LINK_DEPENDS "${folder}/exports.map")
  set_source_files_properties("${folder}/format_impl.cpp" PROPERTIES
    SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS "-O0;-U_FORTIFY_SOURCE")
  # nodelete: a detached thread of the client may outlive dlclose().
  target_link_options(paddock_shared PRIVATE "LINKER:--version-script=${folder}/exports.map" LINKER:--as-needed LINKER:-z,nodelete)
endfunction()
