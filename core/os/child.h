/* A helper program whose output is collected. It gets no shell and no input, and can be killed together with
 * whatever it has started. Nothing here waits for it, and nothing touches the application's signals. */
#ifndef IRX_OS_CHILD_H
#define IRX_OS_CHILD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef enum irx__child_stream { IRX__CHILD_STDOUT, IRX__CHILD_STDERR } irx__child_stream;

typedef struct irx__child {
    int process;  /* its id, or on Windows its handle */
    int job;      /* Windows: holds it and its descendants */
    int pipes[2]; /* by stream; -1 after the end of one */
} irx__child;

/* Both are 0 after a success, and if the application has reaped the child first. */
typedef struct irx__child_end {
    int signal;
    uint32_t status;
} irx__child_end;

/* Both lists end with null. A command without a separator is looked for in the absolute directories of
 * `search_path`, on Windows with the endings .com, .exe, .bat and .cmd. Returns 0 or an errno: ENOENT if it is
 * not found, EINVAL if an argument cannot be passed safely to a batch file. */
int irx__child_start(irx__child *child, char *const *arguments, char *const *environment,
                     const char *search_path);

/* False once it has ended, with *end. After that, only reading and closing are allowed. */
bool irx__child_runs(const irx__child *child, irx__child_end *end);
/* May be called by another thread, though not during irx__child_runs. */
void irx__child_kill(const irx__child *child);

/* Returns after `ms`, or earlier if there is something to read. */
void irx__child_await_output(const irx__child *child, int ms);
/* Returns how many bytes were waiting, up to `room`. */
size_t irx__child_read(irx__child *child, irx__child_stream stream, char *to, size_t room);

/* Leaves the programs that it started running. */
void irx__child_close(const irx__child *child);

#endif
