# interrex_link_cxx_runtime(TARGET): links GCC's libstdc++ into the addon, where the compiler has that archive. Node.js loads the
# system's copy first, which lacks symbols that a newer GCC uses. The addon exports none of it.
include(CheckLinkerFlag)
function(interrex_link_cxx_runtime target)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    check_linker_flag(CXX -static-libstdc++ INTERREX_HAS_STATIC_LIBSTDCXX)
    target_link_options(${target} PRIVATE $<$<BOOL:${INTERREX_HAS_STATIC_LIBSTDCXX}>:-static-libstdc++>)
  endif()
endfunction()
