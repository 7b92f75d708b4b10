# The C library (static and shared), its command, tests, benchmarks and examples.
# The Node addon and the Python extension have build files of their own. All three compile every C
# file in core/, and share the lists core/third_party.txt (hiredis, libev and so on) and core/flags.txt.
cmake_minimum_required(VERSION 4.4)
# After a change of the version, run scripts/copy_version.py.
project(interrex VERSION 0.10.0 DESCRIPTION "Leader election" LANGUAGES C)

# At home are those who work on it; not an application that contains it, nor who has the published sources.
set(at_home OFF)
if(PROJECT_IS_TOP_LEVEL AND EXISTS "${PROJECT_SOURCE_DIR}/tests")
  set(at_home ON)
endif()
option(INTERREX_BUILD_TESTS "Build the C tests, benchmarks and examples" ${at_home})
option(INTERREX_BUILD_COMMAND "Build the command interrex" ${PROJECT_IS_TOP_LEVEL})
option(INTERREX_WERROR "Treat warnings in Interrex's own code as errors" ${at_home})
option(INTERREX_MUTANTS "Test build: any one rule of the protocol can be left out" OFF)
option(INTERREX_FUZZ "Build tests/fuzz as libFuzzer targets instead of tests; see scripts/fuzz.sh" OFF)
option(INTERREX_PORTABLE "Test build: on Linux, use the portable POSIX code that macOS runs" OFF)
set(INTERREX_SANITIZE "" CACHE STRING "Sanitizers: 'address,undefined' or 'thread'")

if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Build type" FORCE)
endif()
set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(THREADS_PREFER_PTHREAD_FLAG ON)
find_package(Threads REQUIRED)
include(GNUInstallDirs)

if(INTERREX_PORTABLE)
  add_compile_definitions(IRX_PORTABLE)
endif()
if(INTERREX_SANITIZE)
  add_compile_options("-fsanitize=${INTERREX_SANITIZE}" -fno-sanitize-recover=all
                      -fno-omit-frame-pointer)
  add_link_options("-fsanitize=${INTERREX_SANITIZE}")
  # libev calls each watcher's callback through one generic type.
  set_property(SOURCE core/os/libev/ev.c APPEND PROPERTY COMPILE_OPTIONS
               "$<$<C_COMPILER_ID:Clang,AppleClang>:-fno-sanitize=function>")
endif()

# ---- sources and flags -----------------------------------------------------------------------

set(lists core/third_party.txt core/flags.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${lists})
file(GLOB_RECURSE core_sources CONFIGURE_DEPENDS core/*.c)
list(FILTER core_sources EXCLUDE REGEX "/core/(cli|os/command)/")
include(cmake/third_party.cmake)
if(INTERREX_MUTANTS) # only the engine's tests and the simulators link, and they need no backend
  list(FILTER core_sources INCLUDE REGEX "/core/(base|engine|ledger|locks|placement|ticks|liveness|calls|partitions|medium/majority)/|/(seat|random|os/path|os/.*environment)\\.c$")
  list(FILTER third_party_sources INCLUDE REGEX "/yyjson/")
endif()
foreach(whose own third)
  file(STRINGS core/flags.txt flags_${whose} REGEX "^(all|${whose}) ")
  list(TRANSFORM flags_${whose} REPLACE "^[a-z]+ +" "")
endforeach()

# Lua, SQL and HTML live in files of their own; the build turns them into one header. The published sources
# have it, and need no Python.
set(generated "${PROJECT_SOURCE_DIR}/generated")
set(embedded_header "${generated}/interrex_embedded.h")
if(NOT EXISTS "${embedded_header}")
  set(generated "${PROJECT_BINARY_DIR}/generated")
  set(embedded_header "${generated}/interrex_embedded.h")
  file(GLOB_RECURSE embedded_files CONFIGURE_DEPENDS core/*.lua core/*.sql core/*.html)
  find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)
  add_custom_command(
    OUTPUT "${embedded_header}"
    COMMAND Python3::Interpreter "${PROJECT_SOURCE_DIR}/scripts/embed.py" "${embedded_header}"
            ${embedded_files}
    COMMAND ${CMAKE_COMMAND} -E touch "${embedded_header}"
    DEPENDS scripts/embed.py ${embedded_files}
    COMMENT "Embedding Lua, SQL and HTML"
    VERBATIM)
endif()

# ---- the library -----------------------------------------------------------------------------

add_library(interrex_third_party OBJECT ${third_party_sources})
target_include_directories(interrex_third_party SYSTEM PRIVATE third_party/libyaml)
target_link_libraries(interrex_third_party PUBLIC interrex_third_party_headers)
target_compile_options(interrex_third_party PRIVATE ${flags_third})

# What every target of our own is compiled with.
add_library(interrex_flags INTERFACE)
target_compile_options(interrex_flags INTERFACE ${flags_own}
                                                $<$<BOOL:${INTERREX_WERROR}>:-Werror>)
target_compile_definitions(interrex_flags INTERFACE $<$<BOOL:${INTERREX_MUTANTS}>:IRX_MUTANTS>)

add_library(interrex_core OBJECT ${core_sources} "${embedded_header}")
if(INTERREX_MUTANTS)
  target_sources(interrex_core PRIVATE tests/engine/rule.c) # reads which rule to leave out
endif()
set_target_properties(interrex_core PROPERTIES C_EXTENSIONS OFF LINKER_LANGUAGE C)
target_link_libraries(interrex_core PRIVATE interrex_flags interrex_third_party_headers Threads::Threads)
target_include_directories(interrex_core PRIVATE core/include core "${generated}")

set(objects $<TARGET_OBJECTS:interrex_core> $<TARGET_OBJECTS:interrex_third_party>)

# The static library is a single object in which hidden names are local, so that an application may
# use another hiredis or libev, say, of its own beside it.
set(single_object "${PROJECT_BINARY_DIR}/interrex.o")
if(CMAKE_OBJCOPY AND NOT APPLE AND NOT WIN32)
  add_custom_command(
    OUTPUT "${single_object}"
    COMMAND ${CMAKE_LINKER} -r -o "${single_object}" ${objects}
    COMMAND ${CMAKE_OBJCOPY} --localize-hidden "${single_object}"
    DEPENDS ${objects}
    COMMENT "Joining the objects of the static library"
    COMMAND_EXPAND_LISTS VERBATIM)
  set_source_files_properties("${single_object}" PROPERTIES EXTERNAL_OBJECT TRUE GENERATED TRUE)
  add_library(interrex_static STATIC "${single_object}")
else()
  add_library(interrex_static STATIC ${objects})
endif()

# For our own tests and benchmarks, which reach behind the public functions. Never installed.
add_library(interrex_inner STATIC EXCLUDE_FROM_ALL ${objects})
target_include_directories(interrex_inner PUBLIC core/include)
target_link_libraries(interrex_inner PUBLIC interrex_third_party_headers ${system_libraries}
                                            Threads::Threads m ${CMAKE_DL_LIBS})

add_library(interrex_shared SHARED ${objects})
set_target_properties(interrex_shared PROPERTIES VERSION ${PROJECT_VERSION} SOVERSION 0)
foreach(kind static shared)
  set_target_properties(interrex_${kind} PROPERTIES OUTPUT_NAME interrex EXPORT_NAME ${kind}
                                                    LINKER_LANGUAGE C)
  target_include_directories(
    interrex_${kind} PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/core/include>
                            $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
  target_link_libraries(interrex_${kind} PUBLIC Threads::Threads m ${CMAKE_DL_LIBS})
  target_link_libraries(interrex_${kind} PRIVATE ${system_libraries})
  add_library(interrex::${kind} ALIAS interrex_${kind})
endforeach()
add_library(interrex::interrex ALIAS interrex_static)

# ---- installation ----------------------------------------------------------------------------

include(CMakePackageConfigHelpers)
file(GLOB public_headers CONFIGURE_DEPENDS core/include/*.h)
set(package_dir "${CMAKE_INSTALL_LIBDIR}/cmake/interrex")
# Relative, because the prefix may be given at installation or the tree moved afterwards.
file(RELATIVE_PATH pc_prefix "/prefix/${CMAKE_INSTALL_LIBDIR}/pkgconfig" "/prefix")
configure_file(cmake/interrex.pc.in interrex.pc @ONLY)
configure_package_config_file(cmake/interrex-config.cmake.in interrex-config.cmake
                              INSTALL_DESTINATION "${package_dir}")
# Before 1.0, a minor release can remove names from the headers.
write_basic_package_version_file(interrex-config-version.cmake COMPATIBILITY SameMinorVersion)

install(TARGETS interrex_static interrex_shared EXPORT interrex-targets)
install(EXPORT interrex-targets NAMESPACE interrex:: DESTINATION "${package_dir}")
install(FILES "${PROJECT_BINARY_DIR}/interrex-config.cmake"
              "${PROJECT_BINARY_DIR}/interrex-config-version.cmake" DESTINATION "${package_dir}")
install(FILES "${PROJECT_BINARY_DIR}/interrex.pc" DESTINATION "${CMAKE_INSTALL_LIBDIR}/pkgconfig")
install(FILES ${public_headers} DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
install(FILES LICENSE THIRD_PARTY.md DESTINATION "${CMAKE_INSTALL_DOCDIR}")

# ---- the command -----------------------------------------------------------------------------

file(GLOB_RECURSE command_sources CONFIGURE_DEPENDS core/cli/*.c core/os/command/*.c)
if(INTERREX_BUILD_COMMAND)
  add_executable(interrex_command ${command_sources})
  set_target_properties(interrex_command PROPERTIES OUTPUT_NAME interrex)
  target_include_directories(interrex_command PRIVATE core "${generated}")
  add_dependencies(interrex_command interrex_core)
  target_link_libraries(interrex_command PRIVATE interrex_inner interrex_flags)
  install(TARGETS interrex_command)
  include(cmake/printed.cmake)
endif()

# ---- tests, benchmarks, examples -------------------------------------------------------------

if(INTERREX_BUILD_TESTS)
  enable_testing()
  include(cmake/programs.cmake)
endif()
if(at_home)
  include(cmake/bindings.cmake)
endif()
