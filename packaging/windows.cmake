# How the published files are linked for Windows.
set(extension_suffix .pyd)
set(command_link_options -s LINKER:--gc-sections)
set(system_dlls ws2_32 advapi32 bcrypt crypt32 iphlpapi ntdll ole32 secur32 shell32 user32 userenv)

# published_exports(MODULE SYMBOL...): a DLL exports what is marked dllexport. The hosts' headers mark the entry points,
# and llhttp marks its functions even in a static build.
target_compile_definitions(interrex_third_party PRIVATE dllexport=unused)
function(published_exports name)
  target_link_options(${name} PRIVATE LINKER:--gc-sections)
endfunction()

# api_names(VARIABLE REGEX HEADER...): the distinct words of these headers that match.
function(api_names variable regex)
  set(names)
  foreach(header IN LISTS ARGN)
    file(READ "${header}" text)
    string(REGEX MATCHALL "${regex}" found "${text}")
    list(APPEND names ${found})
  endforeach()
  list(REMOVE_DUPLICATES names)
  set(${variable} ${names} PARENT_SCOPE)
endfunction()

function(import_node_api name)
  api_names(names "(napi|node_api)_[a-z0-9_]+\\(" "${NODE_HEADERS}/js_native_api.h" "${NODE_HEADERS}/node_api.h")
  list(TRANSFORM names REPLACE "(.+)\\(" "X(\\1)")
  list(JOIN names " " functions)
  configure_file(node_imports.c.in node_imports.c @ONLY)
  target_sources(${name} PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/node_imports.c")
  target_compile_definitions(${name} PRIVATE BUILDING_NODE_EXTENSION)
endfunction()

# python3.dll has the stable ABI in every version. The linker imports only the names that the extension uses.
function(import_python_api name)
  list(GET PYTHON_HEADERS 0 folder)
  file(GLOB headers "${folder}/*.h")
  api_names(names "_?Py[A-Za-z0-9_]+" ${headers})
  list(JOIN names "\n" exports)
  file(CONFIGURE OUTPUT python3.def CONTENT "EXPORTS\n${exports}\n")
  execute_process(COMMAND "${CMAKE_DLLTOOL}" -m i386:x86-64 -d python3.def -D python3.dll -l python3.lib
                  WORKING_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}" COMMAND_ERROR_IS_FATAL ANY)
  target_link_libraries(${name} PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/python3.lib")
endfunction()
