/* Recognises file systems with foreign locks. POSIX has no call for this, so each kernel is asked in its own
 * way, also by the portable implementation. */
#include "os/file_system.h"

#include "os/platform.h"

#ifdef IRX_OS_POSIX
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#ifdef IRX_OS_DARWIN
#include <sys/mount.h>

/* A FUSE file system can be mounted as local. */
static const char *foreign_name(const struct statfs *what)
{
    const bool is_own = (what->f_flags & MNT_LOCAL) && !strstr(what->f_fstypename, "fuse");
    return is_own ? NULL : what->f_fstypename;
}
#else
#include <sys/vfs.h>

/* Not all of these are in <linux/magic.h>. */
static const struct {
    unsigned long type;
    const char *name;
} FOREIGN[] = {
    {0x6969, "NFS"},
    {0x517b, "SMB"},
    {0xff534d42, "CIFS"},
    {0xfe534d42, "SMB"},
    {0x65735546, "FUSE"}, /* and virtiofs */
    {0x01021997, "9p"},
    {0x5346414f, "AFS"},
    {0x6b414653, "AFS"},
    {0x73757245, "Coda"},
    {0x00c36400, "Ceph"},
    {0x0bd00bd0, "Lustre"},
    {0x01161970, "GFS2"},
    {0x7461636f, "OCFS2"},
    {0x47504653, "GPFS"},
    {0x19830326, "BeeGFS"},
    {0xaad7aaea, "PanFS"},
    {0x564c, "NCP"},
    {0x786f4256, "a shared folder of VirtualBox"},
    {0xbacbacbc, "a shared folder of VMware"},
};

const char *irx__file_system_foreign_type(unsigned long type)
{
    for (size_t i = 0; i < sizeof FOREIGN / sizeof *FOREIGN; i++) {
        if (FOREIGN[i].type == type) {
            return FOREIGN[i].name;
        }
    }
    return NULL;
}

/* An overlay locks in this kernel, and so does whatever is not listed. Some machines sign-extend the 32 bits
 * of the type. */
static const char *foreign_name(const struct statfs *what)
{
    return irx__file_system_foreign_type((unsigned long)what->f_type & 0xffffffff);
}
#endif

int irx__file_system_is_foreign(int directory, char name[IRX__FILE_SYSTEM_NAME_MAX])
{
    struct statfs what;
    while (fstatfs(directory, &what) != 0) {
        if (errno != EINTR) {
            return -1;
        }
    }
    const char *foreign = foreign_name(&what);
    snprintf(name, IRX__FILE_SYSTEM_NAME_MAX, "%s", foreign ? foreign : "");
    return foreign ? 1 : 0;
}
#endif
