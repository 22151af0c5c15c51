// Makes RocksDB's system calls below one directory fail on demand. .ci/checks/disk-errors preloads it into DiskErrorTests.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static char directory[4096];
static volatile int write_error, open_error;

// From now on, every write below the directory fails with the first errno, and every open of a table with the second. Zero ends a failure.
void fail_calls(const char *path, int on_write, int on_open) {
    write_error = open_error = 0;
    snprintf(directory, sizeof directory, "%s", path);
    write_error = on_write;
    open_error = on_open;
}

static int is_affected(const char *path) { return strncmp(path, directory, strlen(directory)) == 0; }

ssize_t write(int descriptor, const void *bytes, size_t count) {
    int error = write_error;
    if (error) {
        char link[64], path[4096] = "";
        snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
        if (readlink(link, path, sizeof path - 1) > 0 && is_affected(path)) {
            errno = error;
            return -1;
        }
    }
    return syscall(SYS_write, descriptor, bytes, count);
}

int open(const char *path, int flags, ...) {
    int error = open_error;
    if (error && is_affected(path) && strstr(path, ".sst")) {
        errno = error;
        return -1;
    }
    va_list arguments;
    va_start(arguments, flags);
    int mode = flags & O_CREAT ? va_arg(arguments, int) : 0;
    va_end(arguments);
    return syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}
