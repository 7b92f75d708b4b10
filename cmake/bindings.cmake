# The Node addon and the Python extension of a checkout, linked from the library's own objects so that the core is
# compiled once. Installations use binding.gyp and setup.py, which build alone.
set(INTERREX_NODE_HEADERS "" CACHE PATH "The folder of node_api.h: builds the addon")
set(INTERREX_PYTHON_HEADERS "" CACHE PATH "The folder of Python.h: builds the extension")

# interrex_binding(TARGET FOLDER FILE SOURCE...)
function(interrex_binding target folder file)
  add_library(${target} MODULE ${ARGN})
  set_target_properties(${target} PROPERTIES LIBRARY_OUTPUT_DIRECTORY "${folder}" OUTPUT_NAME "${file}"
                                             PREFIX "" SUFFIX "")
  target_link_libraries(${target} PRIVATE interrex_inner)
  if(APPLE) # the host's functions are found at load time
    target_link_options(${target} PRIVATE LINKER:-undefined,dynamic_lookup)
  endif()
endfunction()

if(INTERREX_NODE_HEADERS)
  enable_language(CXX)
  file(GLOB sources CONFIGURE_DEPENDS bindings/node/native/*.cc)
  file(STRINGS core/flags.txt flags REGEX "^all ")
  list(TRANSFORM flags REPLACE "^all +" "")
  interrex_binding(interrex_node "${PROJECT_BINARY_DIR}/Release" interrex.node ${sources})
  # Most of the time goes into napi.h, which one translation unit reads once.
  set_target_properties(interrex_node PROPERTIES UNITY_BUILD ON)
  target_include_directories(interrex_node SYSTEM PRIVATE "${INTERREX_NODE_HEADERS}" third_party/node-addon-api)
  target_include_directories(interrex_node PRIVATE core)
  target_compile_definitions(interrex_node PRIVATE NAPI_VERSION=8 NODE_API_SWALLOW_UNTHROWABLE_EXCEPTIONS)
  target_compile_options(interrex_node PRIVATE ${flags} -std=c++23 -Wall -Wextra
                                               $<$<BOOL:${INTERREX_WERROR}>:-Werror>)
  if(NOT APPLE) # where a library's own symbols come first anyway
    target_link_options(interrex_node PRIVATE LINKER:--exclude-libs,ALL LINKER:-Bsymbolic)
  endif()
  include(cmake/cxx_runtime.cmake)
  interrex_link_cxx_runtime(interrex_node)
endif()

if(INTERREX_PYTHON_HEADERS)
  file(GLOB sources CONFIGURE_DEPENDS bindings/python/interrex/_native/*.c)
  set(folder "${PROJECT_SOURCE_DIR}/bindings/python/interrex")
  if(INTERREX_PORTABLE) # leaves the checkout's own extension alone
    set(folder "${PROJECT_BINARY_DIR}/python/interrex")
  endif()
  interrex_binding(interrex_python "${folder}" _interrex.abi3.so ${sources})
  target_include_directories(interrex_python SYSTEM PRIVATE "${INTERREX_PYTHON_HEADERS}")
  target_include_directories(interrex_python PRIVATE core)
  target_compile_definitions(interrex_python PRIVATE Py_LIMITED_API=0x030F0000)
  target_link_libraries(interrex_python PRIVATE interrex_flags)
endif()
