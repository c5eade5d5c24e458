# Installs the manual pages and the completion scripts.
#
# A page is its frame in conf/man plus a reference that the program prints at install time, so the page always
# describes the installed program. A cross build runs the program with CMAKE_CROSSCOMPILING_EMULATOR, or runs the
# native `paddock` that PADDOCK_HOST_SHELL names. With neither, the frame alone is installed, which refers to --help.
#
# As a script, this file writes one page:
#
#   cmake -DPAGE=paddock -DVERSION=1.0 -DPROGRAM=build/bin/paddock -DOUTPUT=paddock.1 -P PaddockManuals.cmake
if(CMAKE_SCRIPT_MODE_FILE)
  function(output_of result)
    execute_process(COMMAND ${PROGRAM} ${ARGN} OUTPUT_VARIABLE text OUTPUT_STRIP_TRAILING_WHITESPACE
      COMMAND_ERROR_IS_FATAL ANY)
    set(${result} "${text}" PARENT_SCOPE)
  endfunction()

  # Appends the --help text of the program to REFERENCE, line by line as it is.
  function(append_help title)
    output_of(text --help)
    string(REPLACE "\\" "\\e" text "\n${text}")
    string(REPLACE "-" "\\-" text "${text}")
    string(REPLACE "'" "\\(aq" text "${text}")
    string(REPLACE "\n." "\n\\&." text "${text}")
    set(REFERENCE "${REFERENCE}\n.SH ${title}\n.nf${text}\n.fi" PARENT_SCOPE)
  endfunction()

  set(REFERENCE ".")
  if(PROGRAM AND PAGE STREQUAL "paddock")
    output_of(REFERENCE --manual-sections)
  elseif(PROGRAM)
    append_help("BUILT-IN HELP")
  endif()
  # configure_file() replaces the page in one step, so two installations may run at once.
  configure_file("${CMAKE_CURRENT_LIST_DIR}/../../conf/man/${PAGE}.1.in" "${OUTPUT}" @ONLY)
  return()
endif()

include(GNUInstallDirs)
set(PADDOCK_HOST_SHELL "" CACHE FILEPATH "In a cross build: a native paddock of the same version, for the manual page")

function(paddock_manual page component)
  if(NOT CMAKE_CROSSCOMPILING OR CMAKE_CROSSCOMPILING_EMULATOR)
    set(program ${CMAKE_CROSSCOMPILING_EMULATOR} "$<TARGET_FILE:${page}>")
  elseif(page STREQUAL "paddock")
    set(program "${PADDOCK_HOST_SHELL}")
  endif()
  set(output "${CMAKE_BINARY_DIR}/man/${page}.1")
  install(CODE "execute_process(COMMAND_ERROR_IS_FATAL ANY COMMAND \"${CMAKE_COMMAND}\" -DPAGE=${page}
    -DVERSION=${PROJECT_VERSION} \"-DPROGRAM=${program}\" \"-DOUTPUT=${output}\" -P \"${CMAKE_CURRENT_FUNCTION_LIST_FILE}\")"
    COMPONENT ${component})
  install(FILES "${output}" DESTINATION "${CMAKE_INSTALL_MANDIR}/man1" COMPONENT ${component})
endfunction()

paddock_manual(paddock shell)
if(TARGET paddockd)
  paddock_manual(paddockd server)
endif()
install(FILES "${PROJECT_SOURCE_DIR}/conf/completion/paddock.bash" RENAME paddock
  DESTINATION "${CMAKE_INSTALL_DATADIR}/bash-completion/completions" COMPONENT shell)
install(FILES "${PROJECT_SOURCE_DIR}/conf/completion/paddock.zsh" RENAME _paddock
  DESTINATION "${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions" COMPONENT shell)
