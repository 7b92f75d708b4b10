/* Helper programs on Windows. Each runs in a job object of its own. A program gets one command line and splits
 * it itself, so the arguments are quoted by the rules of the C runtime. */
#include "os/child.h"

#include "os/file.h"
#include "os/libc.h"
#include "os/path.h"
#include "os/windows/system.h"

#ifdef IRX_OS_WINDOWS
#include <stdlib.h>
#include <wchar.h>

enum { PIPE_SIZE = 64 << 10 };

/* ---- the command ----------------------------------------------------------------------------- */

static bool has_ending(const char *path, const char *ending)
{
    const char *dot = strrchr(path, '.');
    return dot && strcasecmp(dot, ending) == 0;
}

/* Adds an ending to `path` where it needs one. A file without it is often a script for another system. */
static bool find_program(char path[IRX__PATH_MAX])
{
    static const char *const endings[] = {".com", ".exe", ".bat", ".cmd"};
    const size_t length = strlen(path);
    irx__file_info info;
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
        path[length] = '\0';
        snprintf(path + length, IRX__PATH_MAX - length, "%s",
                 has_ending(path, endings[i]) ? "" : endings[i]);
        if (irx__file_stat_at(IRX__FILE_CWD, path, 0, &info) == 0 && !info.is_directory) {
            return true;
        }
    }
    return false;
}

static bool locate(const char *command, const char *directories, char path[IRX__PATH_MAX])
{
    if (irx__path_directory_length(command) > 0) {
        snprintf(path, IRX__PATH_MAX, "%s", command);
        return find_program(path);
    }
    for (const char *at = directories; *(at += strspn(at, ";\""));) {
        const size_t length = strcspn(at, ";\"");
        snprintf(path, IRX__PATH_MAX, "%.*s\\%s", (int)length, at, command);
        if (irx__path_is_absolute(at) && find_program(path)) {
            return true;
        }
        at += length;
    }
    return false;
}

/* Backslashes count double before a quotation mark. */
static char *put_word(char *to, const char *word, bool is_quoted)
{
    size_t backslashes = 0;
    if (!is_quoted) {
        return stpcpy(to, word);
    }
    *to++ = '"';
    for (;; word++) {
        const size_t extra = *word == '"' ? backslashes + 1 : *word ? 0 : backslashes;
        to = (char *)memset(to, '\\', extra) + extra;
        if (!*word) {
            return stpcpy(to, "\"");
        }
        backslashes = *word == '\\' ? backslashes + 1 : 0;
        *to++ = *word;
    }
}

/* The interpreter of batch files acts on some characters even between quotation marks. Null with errno. */
static wchar_t *command_line(const char *path, char *const *arguments, bool is_batch)
{
    size_t room = 2 * strlen(path) + 64;
    bool is_safe = !is_batch || !strchr(path, '%');
    for (size_t i = 1; arguments[i]; i++) {
        room += 2 * strlen(arguments[i]) + 3;
        is_safe = is_safe && !(is_batch && strpbrk(arguments[i], "\"%\r\n"));
    }
    char *line = is_safe ? malloc(room) : NULL;
    if (!line) {
        errno = is_safe ? ENOMEM : EINVAL;
        return NULL;
    }
    char *end = put_word(stpcpy(line, is_batch ? "cmd.exe /d /v:off /s /c \"" : ""), path, true);
    for (size_t i = 1; arguments[i]; i++) {
        const char *word = arguments[i];
        end = put_word(stpcpy(end, " "), word, !*word || strpbrk(word, " \t\n\"&|<>^(),;="));
    }
    stpcpy(end, is_batch ? "\"" : "");
    wchar_t *wide = irx__windows_wide(line);
    free(line);
    return wide;
}

/* Each variable ends with a zero, and so does the block. */
static wchar_t *environment_block(char *const *environment)
{
    size_t room = 2, used = 0;
    for (size_t i = 0; environment[i]; i++) {
        room += strlen(environment[i]) + 1;
    }
    wchar_t *block = calloc(room, sizeof *block);
    for (size_t i = 0; block && environment[i]; i++) {
        used += (size_t)MultiByteToWideChar(CP_UTF8, 0, environment[i], -1, block + used,
                                            (int)(room - used));
    }
    return block;
}

static wchar_t *interpreter(void)
{
    wchar_t directory[MAX_PATH + 16] = L"";
    GetSystemDirectoryW(directory, MAX_PATH);
    return _wcsdup(wcscat(directory, L"\\cmd.exe"));
}

/* ---- the process ----------------------------------------------------------------------------- */

static void close_handle(HANDLE handle)
{
    if (handle && handle != INVALID_HANDLE_VALUE) {
        CloseHandle(handle);
    }
}

/* It inherits the three streams and nothing else, and runs only once it is in its job. -1 with errno. */
static int create(irx__child *child, const wchar_t *program, wchar_t *line, wchar_t *block,
                  HANDLE streams[3])
{
    _Alignas(void *) char room[256];
    SIZE_T size = sizeof room;
    STARTUPINFOEXW startup = {.StartupInfo = {.cb = sizeof startup,
                                              .dwFlags = STARTF_USESTDHANDLES,
                                              .hStdInput = streams[0],
                                              .hStdOutput = streams[1],
                                              .hStdError = streams[2]},
                              .lpAttributeList = (void *)room};
    PROCESS_INFORMATION made;
    if (!InitializeProcThreadAttributeList(startup.lpAttributeList, 1, 0, &size)) {
        return irx__windows_fail();
    }
    const bool is_made =
        UpdateProcThreadAttribute(startup.lpAttributeList, 0, PROC_THREAD_ATTRIBUTE_HANDLE_LIST,
                                  streams, 3 * sizeof(HANDLE), NULL, NULL) &&
        CreateProcessW(program, line, NULL, NULL, TRUE,
                       CREATE_SUSPENDED | CREATE_NO_WINDOW | CREATE_UNICODE_ENVIRONMENT |
                           EXTENDED_STARTUPINFO_PRESENT,
                       block, NULL, &startup.StartupInfo, &made);
    const int failed = is_made ? 0 : irx__windows_fail();
    DeleteProcThreadAttributeList(startup.lpAttributeList);
    if (is_made) {
        child->process = (int)(intptr_t)made.hProcess;
        AssignProcessToJobObject(irx__windows_handle(child->job), made.hProcess);
        ResumeThread(made.hThread);
        CloseHandle(made.hThread);
    }
    return failed;
}

static bool make_pipe(int *ours, HANDLE *theirs)
{
    HANDLE reading;
    if (!CreatePipe(&reading, theirs, NULL, PIPE_SIZE)) {
        *theirs = NULL;
        return false;
    }
    *ours = (int)(intptr_t)reading;
    return SetHandleInformation(*theirs, HANDLE_FLAG_INHERIT, HANDLE_FLAG_INHERIT);
}

static int connect_and_create(irx__child *child, const wchar_t *program, wchar_t *line,
                              wchar_t *block)
{
    SECURITY_ATTRIBUTES inherited = {sizeof inherited, NULL, TRUE};
    HANDLE streams[3] = {CreateFileW(L"NUL", GENERIC_READ, FILE_SHARE_READ | FILE_SHARE_WRITE,
                                     &inherited, OPEN_EXISTING, 0, NULL)};
    HANDLE job = streams[0] != INVALID_HANDLE_VALUE ? CreateJobObjectW(NULL, NULL) : NULL;
    child->job = job ? (int)(intptr_t)job : -1;
    const int failed =
        job && make_pipe(&child->pipes[0], &streams[1]) && make_pipe(&child->pipes[1], &streams[2])
            ? create(child, program, line, block, streams)
            : irx__windows_fail();
    for (size_t i = 0; i < 3; i++) {
        close_handle(streams[i]);
    }
    return failed;
}

int irx__child_start(irx__child *child, char *const *arguments, char *const *environment,
                     const char *search_path)
{
    char path[IRX__PATH_MAX];
    *child = (irx__child){-1, -1, {-1, -1}};
    if (!locate(arguments[0], search_path, path)) {
        return ENOENT;
    }
    for (char *slash = path; (slash = strchr(slash, '/'));) {
        *slash = '\\'; /* the interpreter would take it for an option */
    }
    const bool is_batch = has_ending(path, ".bat") || has_ending(path, ".cmd");
    wchar_t *program = is_batch ? interpreter() : irx__windows_wide(path);
    wchar_t *block = program ? environment_block(environment) : NULL;
    wchar_t *line = block ? command_line(path, arguments, is_batch) : NULL;
    const int failed = line && connect_and_create(child, program, line, block) == 0 ? 0 : errno;
    free(program);
    free(block);
    free(line);
    if (failed) {
        irx__child_close(child);
    }
    return failed;
}

bool irx__child_runs(const irx__child *child, irx__child_end *end)
{
    DWORD status = 0;
    if (WaitForSingleObject(irx__windows_handle(child->process), 0) == WAIT_TIMEOUT) {
        return true;
    }
    GetExitCodeProcess(irx__windows_handle(child->process), &status);
    *end = (irx__child_end){.status = status};
    return false;
}

/* The second call is for a process that could not be put into the job. */
void irx__child_kill(const irx__child *child)
{
    TerminateJobObject(irx__windows_handle(child->job), 1);
    TerminateProcess(irx__windows_handle(child->process), 1);
}

static DWORD waiting(int pipe)
{
    DWORD count;
    return PeekNamedPipe(irx__windows_handle(pipe), NULL, 0, NULL, &count, NULL) ? count : 0;
}

/* Anonymous pipes cannot be waited for. */
void irx__child_await_output(const irx__child *child, int ms)
{
    if (waiting(child->pipes[0]) == 0 && waiting(child->pipes[1]) == 0) {
        WaitForSingleObject(irx__windows_handle(child->process), (DWORD)ms);
    }
}

size_t irx__child_read(irx__child *child, irx__child_stream stream, char *to, size_t room)
{
    const size_t count = waiting(child->pipes[stream]);
    const ptrdiff_t got = irx__file_read(child->pipes[stream], to, count < room ? count : room);
    return got > 0 ? (size_t)got : 0;
}

void irx__child_close(const irx__child *child)
{
    irx__file_close(child->pipes[0]);
    irx__file_close(child->pipes[1]);
    irx__file_close(child->process);
    irx__file_close(child->job);
}
#endif
