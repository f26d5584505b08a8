/*
 * Lets a file below /run/lab/proc take the place of the same file below /proc, for programs that preload this library.
 * Nothing can be mounted at /proc/drbd, because a kernel without DRBD has no such entry.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static const char *resolve(const char *path, char *replaced) {
  if (strncmp(path, "/proc/", 6) != 0 || snprintf(replaced, PATH_MAX, "/run/lab%s", path) >= PATH_MAX) return path;
  struct stat found;
  return syscall(SYS_newfstatat, AT_FDCWD, replaced, &found, 0) == 0 && S_ISREG(found.st_mode) ? replaced : path;
}

/* Calls the C library's function of that name; PATH is the resolved path. */
#define CALL(name, ...) \
  char replaced[PATH_MAX]; \
  const char *PATH = resolve(path, replaced); \
  return ((__typeof__(&name))dlsym(RTLD_NEXT, #name))(__VA_ARGS__)

#define READ_MODE \
  va_list rest; \
  va_start(rest, flags); \
  mode_t mode = va_arg(rest, mode_t); \
  va_end(rest)

/* What dash, cat, grep and Python call. */
int open(const char *path, int flags, ...) { READ_MODE; CALL(open, PATH, flags, mode); }
int open64(const char *path, int flags, ...) { READ_MODE; CALL(open64, PATH, flags, mode); }
int openat(int folder, const char *path, int flags, ...) { READ_MODE; CALL(openat, folder, PATH, flags, mode); }
int stat(const char *path, struct stat *found) { CALL(stat, PATH, found); }
int stat64(const char *path, struct stat64 *found) { CALL(stat64, PATH, found); }
int faccessat(int folder, const char *path, int mode, int flags) { CALL(faccessat, folder, PATH, mode, flags); }
