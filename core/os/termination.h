/* SIGTERM for a binding whose application has no handler of its own: the elections get a limited
 * time to drain, and the process then ends by that signal. A handler in the binding's language
 * could not promise that end, because it never runs during a busy loop or a long native call. The C
 * library does not use this. Windows has no SIGTERM, so nothing happens there. */
#ifndef IRX_OS_TERMINATION_H
#define IRX_OS_TERMINATION_H

#include <stdbool.h>
#include <stdint.h>

/* Until the unwatch, a caught SIGTERM calls `drain` on a new thread, and ends the process one second
 * after `drain_limit_ms`. A second one ends it at once. Repeat the call to change the limit. A forked
 * child does not inherit the watch. Any thread; returns 0 or an errno. */
int irx__termination_watch(int64_t drain_limit_ms, void (*drain)(void));
/* Afterwards `drain` is not called, unless the termination has begun. Any thread. */
void irx__termination_unwatch(void);

/* Catches SIGTERM if it has its default action. With `replaces_handler`, the present handler counts
 * as the default, and runs at the end: that of Node.js restores the terminal. Ours stays until the
 * application replaces it, and has the default's effect while there is no watch. */
void irx__termination_catch(bool replaces_handler);
/* Leaves SIGTERM to the application's present handler. Once that has been called, nothing is caught
 * any more: a handler that removes itself expects the next signal to end the process. */
void irx__termination_delegate(void);

/* Whether SIGTERM has been caught during a watch. */
bool irx__termination_has_begun(void);
/* Ends the process by SIGTERM, or with status 143 if it is process 1, which that signal cannot end. */
void irx__termination_end(void);

#endif
