<?php
// Written by Nonet. Restricts this process to reading files, with a seccomp filter that cannot be lifted.
declare(strict_types=1);

namespace Nonet;

use FFI;
use RuntimeException;

/** None of them opens a socket, starts or signals a process, or changes a file that was not open before. */
const ALLOWED_SYSTEM_CALLS = [
  'read', 'readv', 'pread64', 'write', 'writev', 'lseek', 'close', 'dup', 'fcntl', 'poll', 'ppoll', 'pselect6',
  'stat', 'lstat', 'fstat', 'newfstatat', 'statx', 'statfs', 'fstatfs', 'access', 'faccessat', 'faccessat2',
  'readlink', 'readlinkat', 'getdents64', 'getcwd', 'chdir', 'umask',
  'brk', 'mmap', 'mremap', 'munmap', 'mprotect', 'madvise', 'futex', 'getrandom',
  'rt_sigaction', 'rt_sigprocmask', 'rt_sigreturn', 'sigaltstack', 'setitimer', 'restart_syscall',
  'time', 'times', 'gettimeofday', 'clock_gettime', 'clock_nanosleep', 'nanosleep',
  'getpid', 'gettid', 'getuid', 'geteuid', 'getgid', 'getegid', 'getgroups', 'getrusage', 'uname', 'sysinfo',
  'exit', 'exit_group',
];
/** From seccomp.h. A call that is not allowed fails with EROFS (30), "Read-only file system". */
const ACTION_ALLOW = 0x7fff0000;
const ACTION_FAIL = 0x00050000 | 30;
const COMPARE_MASKED = 7;
/** O_WRONLY, O_RDWR, O_CREAT and O_TRUNC of fcntl.h. */
const WRITE_FLAGS = 01 | 02 | 0100 | 01000;
const LIBSECCOMP = <<<'C'
  struct scmp_arg_cmp { unsigned int arg; int op; uint64_t mask; uint64_t value; };
  void *seccomp_init(uint32_t action);
  int seccomp_syscall_resolve_name(const char *name);
  int seccomp_rule_add_array(void *filter, uint32_t action, int call, unsigned int count, struct scmp_arg_cmp *rules);
  int seccomp_load(void *filter);
  C;

/**
 * Every machine with systemd has libseccomp, and Debian's PHP comes with FFI.
 * @throws \Throwable if the filter is not in force
 */
function confine_process(): void {
  $library = FFI::cdef(LIBSECCOMP, 'libseccomp.so.2');
  $filter = $library->seccomp_init(ACTION_FAIL);
  foreach (ALLOWED_SYSTEM_CALLS as $name) {
    $library->seccomp_rule_add_array($filter, ACTION_ALLOW, $library->seccomp_syscall_resolve_name($name), 0, null);
  }
  $read_only = $library->new('struct scmp_arg_cmp');
  $read_only->arg = 2;
  $read_only->op = COMPARE_MASKED;
  $read_only->mask = WRITE_FLAGS;
  $read_only->value = 0;
  $open = $library->seccomp_syscall_resolve_name('openat');
  $library->seccomp_rule_add_array($filter, ACTION_ALLOW, $open, 1, FFI::addr($read_only));
  if ($library->seccomp_load($filter) !== 0) throw new RuntimeException('The kernel refused the seccomp filter.');
}
