/* Names as socket files in a directory of the user. It is in /tmp, because $TMPDIR differs between
 * a user's processes and may be too long for a socket. It must never use a directory that somebody
 * else can write to. */
#include "os/rendezvous.h"

#include "os/socket.h"

#ifdef IRX_OS_PORTABLE

#include <dirent.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PATH_SIZE = 96 };

static bool path_of(const char *name, char path[PATH_SIZE])
{
    return snprintf(path, PATH_SIZE, "/tmp/interrex-links-%u%s%s", (unsigned)geteuid(),
                    name ? "/" : "", name ? name : "") < PATH_SIZE;
}

static bool address_of(const char *name, char path[PATH_SIZE], irx__address *address)
{
    struct stat about;
    return path_of(NULL, path) && lstat(path, &about) == 0 && S_ISDIR(about.st_mode) &&
           about.st_uid == geteuid() && (about.st_mode & (S_IWGRP | S_IWOTH)) == 0 &&
           path_of(name, path) && irx__address_of_path(path, address);
}

/* A killed process leaves its file behind. */
static void sweep(const char *directory)
{
    DIR *entries = opendir(directory);
    if (!entries) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(entries));) {
        char path[PATH_SIZE];
        irx__address address;
        if (address_of(entry->d_name, path, &address) && irx__socket_is_abandoned(&address)) {
            unlink(path);
        }
    }
    closedir(entries);
}

int irx__rendezvous_listen(const char *name)
{
    char path[PATH_SIZE];
    irx__address address;
    path_of(NULL, path);
    if (mkdir(path, S_IRWXU) != 0) {
        sweep(path);
    }
    return address_of(name, path, &address) ? irx__socket_listen(irx__socket_bind(&address)) : -1;
}

void irx__rendezvous_release(const char *name)
{
    char path[PATH_SIZE];
    irx__address address;
    if (address_of(name, path, &address)) {
        unlink(path);
    }
}

int irx__rendezvous_connect(const char *name)
{
    char path[PATH_SIZE];
    irx__address address;
    return address_of(name, path, &address) ? irx__socket_connect(&address, 0) : -1;
}

bool irx__rendezvous_is_trusted(const char *name, int fd, irx__rendezvous_owner *owner)
{
    (void)name;
    (void)owner;
    (void)fd;
    return true; /* only this user can write to the directory */
}

bool irx__rendezvous_has_exited(irx__rendezvous_owner owner, bool is_end_of_file)
{
    (void)owner;
    return is_end_of_file;
}

#endif
