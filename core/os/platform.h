/* Selects the implementation of the OS layer. Every build compiles all of its files, and each file
 * tests one of these macros, so the three build systems need no source list per platform.
 *
 * -DIRX_PORTABLE selects the portable POSIX implementation on Linux, where the tests can run it. */
#ifndef IRX_OS_PLATFORM_H
#define IRX_OS_PLATFORM_H

#if defined(_WIN32)
#define IRX_OS_WINDOWS 1
#else
#define IRX_OS_POSIX 1 /* Linux too */
#if defined(__linux__) && !defined(IRX_PORTABLE)
#define IRX_OS_LINUX 1
#else
#define IRX_OS_PORTABLE 1
#endif
#endif

#if defined(__APPLE__)
#define IRX_OS_DARWIN 1
#endif

#endif
