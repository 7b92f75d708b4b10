/* test_socket.c over the implementations that macOS uses. The linker takes these copies in place of
 * the library's. */
#undef IRX_PORTABLE
#define IRX_PORTABLE 1

/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "os/posix/rendezvous.c"
#include "os/posix/socket.c"
#include "os/posix/trust.c"
#include "test_socket.c"
/* NOLINTEND(bugprone-suspicious-include) */
