# What is published for one kind of machine, in one go: the library, the Node addon, the Python
# extension and the command, from the same objects. packaging/compile.sh runs this with a compiler for that machine,
# and packaging/native.sh with the compiler of this one.
cmake_minimum_required(VERSION 4.4)
project(interrex_published LANGUAGES C CXX)
get_filename_component(root "${CMAKE_CURRENT_SOURCE_DIR}" DIRECTORY)
set(THREADS_PREFER_PTHREAD_FLAG ON)
find_package(Threads REQUIRED)
set(INTERREX_BUILD_COMMAND ON)
option(BUNDLE "Link OpenSSL and libpq in, instead of loading the system's" ON)
add_subdirectory("${root}" library)
string(TOLOWER "${CMAKE_SYSTEM_NAME}" system)
include("${system}.cmake")

# A module and the command bring their OpenSSL and their libpq along, since a slim image has neither. The library takes the
# system's, which the system keeps up to date.
add_library(interrex_inside STATIC "${root}/core/medium/server/openssl.c"
                                   "${root}/core/medium/postgres/libpq/library.c")
set_target_properties(interrex_inside PROPERTIES POSITION_INDEPENDENT_CODE ON)
target_include_directories(interrex_inside PRIVATE "${root}/core/include" "${root}/core")
target_link_libraries(interrex_inside PRIVATE interrex_flags)
if(BUNDLE)
  target_compile_definitions(interrex_inside PRIVATE IRX_STATIC_OPENSSL IRX_STATIC_LIBPQ)
  target_link_libraries(interrex_inside PUBLIC "${CMAKE_BINARY_DIR}/libpq/libpq.a"
                                               "${CMAKE_BINARY_DIR}/openssl/libssl.a"
                                               "${CMAKE_BINARY_DIR}/openssl/libcrypto.a"
                                               ${system_dlls})
endif()

# Objects come before the library, which has the same functions and is not asked for them any more.
target_sources(interrex_command PRIVATE $<TARGET_OBJECTS:interrex_inside>)
target_link_libraries(interrex_command PRIVATE interrex_inside)
target_link_options(interrex_command PRIVATE ${command_link_options})

# A module exports what its host looks for and nothing else, so that it meets no other copy of anything.
function(published_module name output_directory exports)
  add_library(
    ${name} MODULE ${ARGN} "$<FILTER:$<TARGET_OBJECTS:interrex_core>,EXCLUDE,/(openssl|libpq/library)\\.c>"
                   $<TARGET_OBJECTS:interrex_third_party>)
  set_target_properties(${name} PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY "${output_directory}"
                                           C_STANDARD 23 C_EXTENSIONS OFF CXX_STANDARD 23
                                           CXX_STANDARD_REQUIRED ON)
  target_include_directories(${name} PRIVATE "${root}/core/include" "${root}/core")
  target_include_directories(${name} SYSTEM PRIVATE "${root}/third_party"
                                                    "${root}/third_party/libev")
  target_link_libraries(${name} PRIVATE interrex_inside Threads::Threads m ${CMAKE_DL_LIBS})
  published_exports(${name} ${exports})
endfunction()

file(STRINGS "${root}/core/flags.txt" flags_all REGEX "^all ")
list(TRANSFORM flags_all REPLACE "^[a-z]+ +" "")

file(GLOB addon_sources CONFIGURE_DEPENDS "${root}/bindings/node/native/*.cc")
published_module(interrex "${CMAKE_BINARY_DIR}/node"
                 "napi_register_module_v1;node_api_module_get_api_version_v1" ${addon_sources})
# Most of the time goes into napi.h, which one translation unit reads once. CMake would keep each file that it scans
# for C++ modules apart.
set_target_properties(interrex PROPERTIES SUFFIX .node UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0
                                          UNITY_BUILD_RELOCATABLE ON CXX_SCAN_FOR_MODULES OFF)
target_compile_options(interrex PRIVATE ${flags_all} -fexceptions)
target_compile_definitions(interrex PRIVATE NAPI_VERSION=8 NODE_API_SWALLOW_UNTHROWABLE_EXCEPTIONS)
target_include_directories(interrex SYSTEM PRIVATE "${root}/third_party/node-addon-api"
                                                   "${NODE_HEADERS}")
include("${root}/cmake/cxx_runtime.cmake")
interrex_link_cxx_runtime(interrex)

file(GLOB extension_sources CONFIGURE_DEPENDS "${root}/bindings/python/interrex/_native/*.c")
function(python_extension name folder suffix headers)
  published_module(${name} "${CMAKE_BINARY_DIR}/${folder}" PyInit__interrex ${extension_sources})
  set_target_properties(${name} PROPERTIES OUTPUT_NAME _interrex SUFFIX ${suffix})
  target_link_libraries(${name} PRIVATE interrex_flags)
  target_include_directories(${name} SYSTEM PRIVATE ${headers})
endfunction()
python_extension(_interrex python ${extension_suffix} "${PYTHON_HEADERS}")
target_compile_definitions(_interrex PRIVATE Py_LIMITED_API=0x030F0000)
if(WIN32)
  import_node_api(interrex)
  import_python_api(_interrex)
endif()
if(FREE_THREADED_HEADERS)
  python_extension(_interrex_free_threaded free-threaded .so "${FREE_THREADED_HEADERS}")
endif()
