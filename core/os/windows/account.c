/* Users and access control lists on Windows. */
#include "os/account.h"

#include "os/windows/system.h"

#ifdef IRX_OS_WINDOWS
#include <aclapi.h>
#include <errno.h>
#include <sddl.h>
#include <stdio.h>

static union {
    TOKEN_USER token;
    char room[sizeof(TOKEN_USER) + SECURITY_MAX_SID_SIZE];
} user;
static SECURITY_ATTRIBUTES private_attributes = {.nLength = sizeof private_attributes};

static void print_sid(PSID sid, char name[IRX__ACCOUNT_MAX])
{
    char *text = NULL;
    snprintf(name, IRX__ACCOUNT_MAX, "%s", sid && ConvertSidToStringSidA(sid, &text) ? text : "?");
    LocalFree(text);
}

/* The list inherits nothing from above, and passes full access for the user and the system downwards. */
static BOOL CALLBACK learn(INIT_ONCE *once, void *parameter, void **context)
{
    char name[IRX__ACCOUNT_MAX], list[IRX__ACCOUNT_MAX + 64];
    HANDLE token;
    DWORD size;
    (void)once;
    (void)parameter;
    (void)context;
    if (!OpenProcessToken(GetCurrentProcess(), TOKEN_QUERY, &token)) {
        return FALSE;
    }
    const BOOL known = GetTokenInformation(token, TokenUser, &user, sizeof user, &size);
    CloseHandle(token);
    if (!known) {
        return FALSE;
    }
    print_sid(user.token.User.Sid, name);
    snprintf(list, sizeof list, "D:P(A;OICI;FA;;;%s)(A;OICI;FA;;;SY)", name);
    return ConvertStringSecurityDescriptorToSecurityDescriptorA(
        list, SDDL_REVISION_1, &private_attributes.lpSecurityDescriptor, NULL);
}

SECURITY_ATTRIBUTES *irx__windows_private(void)
{
    static INIT_ONCE once = INIT_ONCE_STATIC_INIT;
    if (!InitOnceExecuteOnce(&once, learn, NULL, NULL)) {
        irx__windows_fail();
        return NULL;
    }
    return &private_attributes;
}

void irx__account_name(char name[IRX__ACCOUNT_MAX])
{
    print_sid(irx__windows_private() ? user.token.User.Sid : NULL, name);
}

/* The name of a group that every user belongs to, or null. */
static const char *public_group(PSID sid)
{
    return IsWellKnownSid(sid, WinWorldSid)               ? "Everyone"
           : IsWellKnownSid(sid, WinAuthenticatedUserSid) ? "Authenticated Users"
           : IsWellKnownSid(sid, WinBuiltinUsersSid)      ? "Users"
           : IsWellKnownSid(sid, WinInteractiveSid)       ? "INTERACTIVE"
                                                          : NULL;
}

/* Without a list, everybody may do everything. */
static const char *public_writer(ACL *list)
{
    const ACCESS_MASK changes = FILE_ADD_FILE | FILE_ADD_SUBDIRECTORY | FILE_DELETE_CHILD |
                                WRITE_DAC | WRITE_OWNER | GENERIC_WRITE | GENERIC_ALL;
    const char *group = list ? NULL : "Everyone";
    void *found;
    for (DWORD i = 0; !group && i < list->AceCount && GetAce(list, i, &found); i++) {
        ACCESS_ALLOWED_ACE *entry = found;
        if (entry->Header.AceType == ACCESS_ALLOWED_ACE_TYPE &&
            !(entry->Header.AceFlags & INHERIT_ONLY_ACE) && (entry->Mask & changes)) {
            group = public_group(&entry->SidStart);
        }
    }
    return group;
}

int irx__account_rights_of(int directory, irx__account_rights *rights)
{
    PSECURITY_DESCRIPTOR descriptor;
    PSID owner;
    ACL *list;
    if (!irx__windows_private()) {
        return -1;
    }
    const DWORD code = GetSecurityInfo(irx__windows_handle(directory), SE_FILE_OBJECT,
                                       OWNER_SECURITY_INFORMATION | DACL_SECURITY_INFORMATION,
                                       &owner, NULL, &list, NULL, &descriptor);
    if (code != ERROR_SUCCESS) {
        SetLastError(code);
        return irx__windows_fail();
    }
    print_sid(owner, rights->owner);
    rights->is_owner_trusted = owner && (EqualSid(owner, user.token.User.Sid) ||
                                         IsWellKnownSid(owner, WinBuiltinAdministratorsSid) ||
                                         IsWellKnownSid(owner, WinLocalSystemSid));
    const char *group = public_writer(list);
    rights->is_public = group;
    snprintf(rights->grant, sizeof rights->grant, "the group %s", group ? group : "");
    rights->remedy = "remove that group with icacls";
    LocalFree(descriptor);
    return 0;
}
#endif
