/* The kernel's notifications of changes in directories. Only Linux's are used. */
#ifndef IRX_OS_NOTIFY_H
#define IRX_OS_NOTIFY_H

typedef enum irx__notice_kind {
    IRX__NOTICE_RENAMED, /* a file got the name by a rename */
    IRX__NOTICE_LEFT,    /* the file was removed, or closed by a writer */
    IRX__NOTICE_UNKNOWN, /* the directory was moved or removed, or notices were lost */
    IRX__NOTICE_ENDED    /* the watch does not exist any more */
} irx__notice_kind;

typedef struct irx__notice {
    irx__notice_kind kind;
    int watch;        /* -1: all of them */
    const char *name; /* of the file; may be empty */
} irx__notice;

/* A descriptor that is readable while notices wait, or -1 with errno: ENOSYS if the platform has none. */
int irx__notify_open(void);
/* -1 is fine. May be called in a forked child. */
void irx__notify_close(int fd);

/* The number of the directory's watch, which is the same each time, or -1 with errno. */
int irx__notify_add(int fd, const char *directory);
void irx__notify_remove(int fd, int watch);

/* Takes some of the waiting notices. */
void irx__notify_read(int fd, void (*each)(void *argument, const irx__notice *notice),
                      void *argument);

#endif
