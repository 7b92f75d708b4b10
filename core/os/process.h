/* Runs a command until a deadline. A keeper, which is a process of its own, starts the command and ends
 * it in time even if the caller is killed, stopped or hangs. Only the command `interrex` links this. */
#ifndef IRX_OS_PROCESS_H
#define IRX_OS_PROCESS_H

#include <stdbool.h>
#include <stdint.h>

/* Null, or the reason why this platform has no keeper. Then irx__process_begin fails with ENOTSUP. */
const char *irx__process_refusal(void);

typedef struct irx__process_plan {
    char **command;
    const char *stop_variable; /* names a descriptor that becomes readable when it is to end */
    void (*say)(const char *format, ...); /* reports an error from the keeper's process */
    /* A pipe's reading end, whose writing end only the process with the election holds; or -1 if that
     * is the caller. irx__process_begin takes it over. */
    int exit_fd;
} irx__process_plan;

typedef struct irx__process_keeper {
    int fd;    /* readable when irx__process_take has something to do; -1: there is no keeper */
    int pid;   /* 0: there is none */
    int group; /* the process group of the running command, or 0 */
    /* The pipe that kills the command when the election's process exits. Its reading end stays open
     * here too, so that it still does if the keeper is killed first. */
    int exit_pipe[2];
} irx__process_keeper;

/* Until when the command may run, on the boot-time clock. */
typedef struct irx__process_limits {
    int64_t tell_at_ns; /* it gets `signal` */
    int64_t kill_at_ns; /* whatever is left of it is killed */
    int signal;
} irx__process_limits;

typedef enum irx__process_order_kind {
    IRX__PROCESS_START,
    IRX__PROCESS_LIMIT,  /* replaces the limits of the running command */
    IRX__PROCESS_SIGNAL, /* passes a signal on to it */
    IRX__PROCESS_ORPHANS /* asks for an early report when its own process ends before others of it */
} irx__process_order_kind;

enum { IRX__PROCESS_VARIABLES = 5 };

typedef struct irx__process_order {
    irx__process_order_kind kind;
    int signal;                 /* SIGNAL */
    irx__process_limits limits; /* START, LIMIT */
    struct {
        char name[24]; /* empty: unused */
        char value[56];
    } variables[IRX__PROCESS_VARIABLES]; /* START: added to the command's environment */
} irx__process_order;

typedef struct irx__process_ended {
    int status;   /* as a shell reports it: 128 plus the number after a signal */
    bool told;    /* its limits were reached */
    bool orphans; /* processes that it started still run; another report follows their end */
} irx__process_ended;

/* Starts the keeper, before this process has threads or blocks signals. False with errno. */
bool irx__process_begin(irx__process_keeper *keeper, const irx__process_plan *plan);
/* If the keeper is gone, irx__process_take reports that. */
void irx__process_send(const irx__process_keeper *keeper, const irx__process_order *order);
/* Never waits. 1 with *ended; 0: nothing has ended; -1: the keeper is gone. */
int irx__process_take(irx__process_keeper *keeper, irx__process_ended *ended);
/* Ends the keeper, which kills what still runs, and waits for it. Without a keeper it does nothing. */
void irx__process_end(irx__process_keeper *keeper);
/* After irx__process_end: kills what a keeper that was killed has left behind. On Linux that is every child
 * of this process. */
void irx__process_sweep(irx__process_keeper *keeper);

/* Collects the children that have ended. The first process of a container inherits every orphan. */
void irx__process_reap(void);

/* For a process that serves its parent on the inherited socket `fd`. Its own children inherit neither
 * that nor `variable`. Once the parent has died, Linux kills this process, and irx__process_has_parent
 * is false elsewhere. False: `fd` is not open. */
bool irx__process_follow_parent(int fd, const char *variable);
bool irx__process_has_parent(void);

#endif
