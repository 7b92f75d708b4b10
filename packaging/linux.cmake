# How the published files are linked for Linux.
set(extension_suffix .abi3.so)
set(command_link_options -pie -s LINKER:--gc-sections)

# Most of the core's files are small, and these headers are much of what the compiler reads for each. ccache would not
# cache a file that uses a precompiled header.
if(NOT CMAKE_CROSSCOMPILING AND NOT CMAKE_C_COMPILER MATCHES ccache)
  target_precompile_headers(interrex_core PRIVATE <errno.h> <inttypes.h> <stdio.h> <stdlib.h> <string.h>)
endif()

# published_exports(MODULE SYMBOL...)
function(published_exports name)
  set(map "${CMAKE_CURRENT_BINARY_DIR}/${name}.map")
  file(WRITE "${map}" "{ global: ${ARGN}; local: *; };\n")
  set_target_properties(${name} PROPERTIES LINK_DEPENDS "${map}")
  target_link_options(${name} PRIVATE "LINKER:--version-script=${map}" LINKER:-Bsymbolic
                                     LINKER:--gc-sections)
endfunction()
