/* Names as loopback ports, because libev cannot watch a named pipe. The port is published in a named
 * piece of shared memory that only this user can open. Windows removes it with its process, so nothing
 * is left to point at a port that has become another program's. */
#include "os/rendezvous.h"

#include "os/socket.h"
#include "os/windows/system.h"

#ifdef IRX_OS_WINDOWS
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { OBJECT_NAME_SIZE = 64 };

/* Each is 0 until it is written. Version 0.4 reads and writes only the port. */
typedef struct shared_entry {
    _Atomic uint16_t port;
    _Atomic uint32_t pid;
} shared_entry;

typedef struct entry {
    uint16_t port;
    uint32_t pid;
} entry;

typedef struct held_name {
    struct held_name *next;
    HANDLE memory;
    char object[OBJECT_NAME_SIZE];
} held_name;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static held_name *held;

/* Local is the logon session's namespace; creating memory in the global one takes a privilege. */
static void object_name(const char *name, char object[OBJECT_NAME_SIZE])
{
    snprintf(object, OBJECT_NAME_SIZE, "Local\\interrex-link-%s", name);
}

/* Null if the name is taken. */
static HANDLE publish(const char *object, uint16_t port)
{
    SECURITY_ATTRIBUTES *security = irx__windows_private();
    HANDLE memory = security ? CreateFileMappingA(INVALID_HANDLE_VALUE, security, PAGE_READWRITE, 0,
                                                  sizeof(shared_entry), object)
                             : NULL;
    if (!memory) {
        return NULL;
    }
    shared_entry *view = GetLastError() == ERROR_ALREADY_EXISTS
                             ? NULL
                             : MapViewOfFile(memory, FILE_MAP_WRITE, 0, 0, sizeof *view);
    if (!view) {
        CloseHandle(memory);
        return NULL;
    }
    atomic_store(&view->pid, GetCurrentProcessId());
    atomic_store(&view->port, port);
    UnmapViewOfFile((void *)view);
    return memory;
}

/* Zeros if there is no such name. */
static entry look_up(const char *name)
{
    char object[OBJECT_NAME_SIZE];
    entry found = {0};
    object_name(name, object);
    HANDLE memory = OpenFileMappingA(FILE_MAP_READ, FALSE, object);
    if (!memory) {
        return found;
    }
    shared_entry *view = MapViewOfFile(memory, FILE_MAP_READ, 0, 0, 0); /* at least a page */
    if (view) {
        found.port = atomic_load(&view->port);
        found.pid = atomic_load(&view->pid);
        UnmapViewOfFile((void *)view);
    }
    CloseHandle(memory);
    return found;
}

int irx__rendezvous_listen(const char *name)
{
    irx__address address;
    irx__address_parse("127.0.0.1", 0, &address);
    const int fd = irx__socket_listen(irx__socket_bind(&address));
    if (fd < 0) {
        return -1;
    }
    held_name *one = calloc(1, sizeof *one);
    if (one && irx__socket_address(fd, &address)) {
        object_name(name, one->object);
        one->memory = publish(one->object, irx__address_port(&address));
    }
    if (!one || !one->memory) {
        free(one);
        irx__socket_close(fd);
        return -1;
    }
    pthread_mutex_lock(&lock);
    one->next = held;
    held = one;
    pthread_mutex_unlock(&lock);
    return fd;
}

void irx__rendezvous_release(const char *name)
{
    char object[OBJECT_NAME_SIZE];
    object_name(name, object);
    pthread_mutex_lock(&lock);
    for (held_name **at = &held; *at; at = &(*at)->next) {
        held_name *one = *at;
        if (strcmp(one->object, object) == 0) {
            *at = one->next;
            CloseHandle(one->memory);
            free(one);
            break;
        }
    }
    pthread_mutex_unlock(&lock);
}

int irx__rendezvous_connect(const char *name)
{
    irx__address address;
    const uint16_t port = look_up(name).port;
    return port != 0 && irx__address_parse("127.0.0.1", port, &address)
               ? irx__socket_connect(&address, 0)
               : -1;
}

bool irx__rendezvous_is_trusted(const char *name, int fd, irx__rendezvous_owner *owner)
{
    (void)fd;
    owner->pid = look_up(name).pid;
    return owner->pid != 0;
}

/* A firewall can end a loopback connection too, so the process itself is looked up. One that has
 * since been given the same id only makes the answer no. */
bool irx__rendezvous_has_exited(irx__rendezvous_owner owner, bool is_end_of_file)
{
    (void)is_end_of_file;
    HANDLE process = OpenProcess(PROCESS_QUERY_LIMITED_INFORMATION, FALSE, owner.pid);
    if (!process) {
        return GetLastError() == ERROR_INVALID_PARAMETER; /* there is no such process */
    }
    DWORD code = STILL_ACTIVE;
    const bool has_exited = GetExitCodeProcess(process, &code) && code != STILL_ACTIVE;
    CloseHandle(process);
    return has_exited;
}

#endif
