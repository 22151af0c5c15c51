// Preloaded into a process: its fsync and fdatasync fail for as long as the file exists that FAIL_FSYNC_WHILE names, and its flock when FAIL_FLOCK is set,
// as on a file system without locks. Its link fails with the errno in FAIL_LINK.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static int sync_by(long call, int descriptor) {
    const char *mark = getenv("FAIL_FSYNC_WHILE");
    if (mark && access(mark, F_OK) == 0) {
        errno = EIO;
        return -1;
    }
    return (int)syscall(call, descriptor);
}

int fsync(int descriptor) { return sync_by(SYS_fsync, descriptor); }

int fdatasync(int descriptor) { return sync_by(SYS_fdatasync, descriptor); }

int flock(int descriptor, int operation) {
    if (getenv("FAIL_FLOCK")) {
        errno = ENOLCK;
        return -1;
    }
    return (int)syscall(SYS_flock, descriptor, operation);
}

int link(const char *from, const char *to) {
    const char *error = getenv("FAIL_LINK");
    if (error) {
        errno = atoi(error);
        return -1;
    }
    return (int)syscall(SYS_linkat, AT_FDCWD, from, AT_FDCWD, to, 0);
}

// .NET asks libc itself for the functions that it calls, and would not find those above.
void *dlsym(void *library, const char *name) {
    static const char *const versions[] = {"GLIBC_2.34", "GLIBC_2.17", "GLIBC_2.2.5"};
    static void *(*next)(void *, const char *);
    for (int i = 0; !next && i < 3; i++) next = (void *(*)(void *, const char *))dlvsym(RTLD_NEXT, "dlsym", versions[i]);
    if (strcmp(name, "fsync") == 0) return (void *)fsync;
    if (strcmp(name, "fdatasync") == 0) return (void *)fdatasync;
    if (strcmp(name, "flock") == 0) return (void *)flock;
    if (strcmp(name, "link") == 0) return (void *)link;
    return next(library, name);
}
