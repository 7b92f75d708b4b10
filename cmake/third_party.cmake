# Chooses, for each library of others, between the pinned copy in third_party/ and the system's. Sets
# third_party_sources, system_libraries and pc_system_libraries, and defines interrex_third_party_headers.
set(INTERREX_SYSTEM_LIBRARIES "" CACHE STRING
    "Libraries to take from the system: ON for all, or a list of hiredis;libev;libyaml;llhttp;yyjson")

set(bundled hiredis libev libyaml llhttp yyjson)
string(TOUPPER "${INTERREX_SYSTEM_LIBRARIES}" choice)
set(from_system "")
if(choice MATCHES "^(ON|TRUE|YES|1)$")
  set(from_system ${bundled})
elseif(INTERREX_SYSTEM_LIBRARIES)
  set(from_system ${INTERREX_SYSTEM_LIBRARIES})
  list(REMOVE_DUPLICATES from_system)
endif()

# For each: the name to link, the pkg-config module (libev has none), the headers as our sources spell them.
set(about_hiredis hiredis hiredis>=1.2 hiredis/hiredis.h hiredis/sds.h)
set(about_libev ev OFF ev.h)
set(about_libyaml yaml yaml-0.1>=0.2 libyaml/yaml.h)
set(about_llhttp llhttp libllhttp>=9 llhttp/llhttp.h)
set(about_yyjson yyjson yyjson>=0.10 yyjson/yyjson.h)

add_library(interrex_third_party_headers INTERFACE)
file(STRINGS core/third_party.txt third_party_sources)
set(system_libraries "")
set(pc_system_libraries "")

foreach(library IN LISTS from_system)
  if(NOT library IN_LIST bundled)
    message(FATAL_ERROR "INTERREX_SYSTEM_LIBRARIES: ${library} is unknown; choose from ${bundled}")
  endif()
  set(headers ${about_${library}})
  list(POP_FRONT headers link_name module)
  if(module)
    find_package(PkgConfig REQUIRED)
    pkg_check_modules(interrex_${library} REQUIRED ${module})
  endif()
  list(GET headers 0 main_header)
  cmake_path(GET main_header FILENAME main_header)
  find_path(INTERREX_${library}_HEADERS ${main_header} HINTS ${interrex_${library}_INCLUDE_DIRS}
            PATH_SUFFIXES ${library} REQUIRED)
  find_library(INTERREX_${library}_LIBRARY ${link_name} HINTS ${interrex_${library}_LIBRARY_DIRS} REQUIRED)

  # Forwarding headers keep one spelling in our sources. Their folder is given with -I, which is searched
  # before -isystem, so they win over a copy in third_party/.
  set(forwarding "${PROJECT_BINARY_DIR}/system/${library}")
  foreach(header IN LISTS headers)
    cmake_path(GET header FILENAME name)
    file(CONFIGURE OUTPUT "${forwarding}/${header}"
         CONTENT "#pragma GCC system_header\n#include \"${INTERREX_${library}_HEADERS}/${name}\"\n")
  endforeach()
  target_include_directories(interrex_third_party_headers INTERFACE "${forwarding}")

  list(FILTER third_party_sources EXCLUDE REGEX "^third_party/${library}/")
  list(FILTER core_sources EXCLUDE REGEX "/core/os/${library}/") # compiles the pinned copy
  list(APPEND system_libraries "${INTERREX_${library}_LIBRARY}")
  cmake_path(GET INTERREX_${library}_LIBRARY PARENT_PATH folder)
  if(NOT folder IN_LIST CMAKE_C_IMPLICIT_LINK_DIRECTORIES)
    string(APPEND pc_system_libraries "-L${folder} ")
  endif()
  string(APPEND pc_system_libraries "-l${link_name} ")
endforeach()

if(NOT third_party_sources)
  # CMake refuses an object library without a source.
  set(third_party_sources "${PROJECT_BINARY_DIR}/system/empty.c")
  file(CONFIGURE OUTPUT "${third_party_sources}" CONTENT "\n")
elseif(EXISTS "${PROJECT_SOURCE_DIR}/third_party/.pins")
  target_include_directories(interrex_third_party_headers SYSTEM INTERFACE third_party third_party/libev)
else()
  message(FATAL_ERROR "third_party/ is empty: run scripts/third-party.sh (or `make build`) first")
endif()
