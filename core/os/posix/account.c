/* Users and permissions on POSIX systems. */
#include "os/account.h"

#include "os/platform.h"

#ifdef IRX_OS_POSIX
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

void irx__account_name(char name[IRX__ACCOUNT_MAX])
{
    snprintf(name, IRX__ACCOUNT_MAX, "%u", (unsigned)geteuid());
}

int irx__account_rights_of(int directory, irx__account_rights *rights)
{
    struct stat about;
    if (fstat(directory, &about) != 0) {
        return -1;
    }
    snprintf(rights->owner, sizeof rights->owner, "%u", (unsigned)about.st_uid);
    rights->is_owner_trusted = about.st_uid == geteuid() || about.st_uid == 0;
    rights->is_public = about.st_mode & S_IWOTH;
    snprintf(rights->grant, sizeof rights->grant, "mode %04o", (unsigned)(about.st_mode & 07777));
    rights->remedy = "chmod o-w";
    return 0;
}
#endif
