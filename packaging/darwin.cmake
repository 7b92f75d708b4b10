# How the published files are linked for macOS. The linker signs them, and arm64 runs nothing whose signature is broken,
# so no later step may change a byte.
set(extension_suffix .abi3.so)
set(command_link_options -s LINKER:-dead_strip)

# The cross linker makes no bundles, and dlopen() takes a dynamic library just as well.
foreach(language C CXX)
  set(CMAKE_SHARED_MODULE_CREATE_${language}_FLAGS -shared)
endforeach()

# published_exports(MODULE SYMBOL...): the cross linker ignores export lists, so the public C functions are exported
# too. That is harmless here, because a library's calls to its own functions cannot be redirected to another copy.
function(published_exports name)
  target_link_options(${name} PRIVATE LINKER:-dead_strip LINKER:-undefined,dynamic_lookup)
endfunction()
