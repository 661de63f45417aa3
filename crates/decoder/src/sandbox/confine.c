// Confines the program into which it is preloaded: after the loader has mapped its libraries, and
// before its `main`. From then on the kernel lets it open nothing.
//
// The functions at the end replace those of the C library, and ask the parent (broker.rs) for files.
// They enforce nothing. A program that avoids them meets the seccomp filter.

#undef _FORTIFY_SOURCE
#undef _FILE_OFFSET_BITS
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#if defined(__x86_64__)
#define ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#else
#error "the seccomp filter knows only x86-64 and AArch64"
#endif

// Old headers lack these calls. They have the same numbers on all architectures.
enum { CLONE3 = 435, LANDLOCK_CREATE_RULESET = 444, LANDLOCK_RESTRICT_SELF = 446 };

// As in broker.rs.
enum { CONFINED = 0x43555354, OPEN_TO_READ = 1, OPEN_TO_WRITE = 2, READ_SOURCE = 3 };
struct request {
    uint64_t kind, source, offset, length;
};

enum { EXIT_UNCONFINED = 125, DESCRIPTORS_MAX = 256 };

static int channel = -1;
static pthread_mutex_t channel_lock = PTHREAD_MUTEX_INITIALIZER;
// For each descriptor, the number of its source, counted from 1. An ordinary file has 0.
static int64_t sources[DESCRIPTORS_MAX];

static void require(int condition) {
    if (!condition) _exit(EXIT_UNCONFINED);
}

// ---- Requests to the parent

static void transfer(long call, const void *buffer, size_t length) {
    for (size_t done = 0; done < length;) {
        long count = syscall(call, channel, (const char *)buffer + done, length - done);
        if (count < 0 && errno == EINTR) continue;
        require(count > 0);
        done += count;
    }
}

// Receives a number, and the descriptor that may come with it.
static int64_t receive(int *descriptor) {
    int64_t number;
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
    struct iovec part = {&number, sizeof number};
    struct msghdr message = {
        .msg_iov = &part, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
    require(TEMP_FAILURE_RETRY(recvmsg(channel, &message, MSG_WAITALL)) == sizeof number);
    struct cmsghdr *header = CMSG_FIRSTHDR(&message);
    if (header) memcpy(descriptor, CMSG_DATA(header), sizeof(int));
    return number;
}

static int ask_to_open(uint64_t kind, const char *path) {
    struct request request = {.kind = kind, .length = strlen(path)};
    int descriptor = -1;
    pthread_mutex_lock(&channel_lock);
    transfer(SYS_write, &request, sizeof request);
    transfer(SYS_write, path, request.length);
    int64_t answer = receive(&descriptor);
    pthread_mutex_unlock(&channel_lock);
    if (descriptor < 0) errno = answer < 0 ? -answer : EMFILE;
    else sources[descriptor] = answer;
    return descriptor;
}

// The descriptor of a source is an empty file of the same size, which keeps the position.
static ssize_t ask_to_read(int descriptor, void *buffer, size_t length) {
    int64_t count;
    pthread_mutex_lock(&channel_lock);
    struct request request = {READ_SOURCE, sources[descriptor], lseek(descriptor, 0, SEEK_CUR), length};
    transfer(SYS_write, &request, sizeof request);
    transfer(SYS_read, &count, sizeof count);
    transfer(SYS_read, buffer, count);
    lseek(descriptor, count, SEEK_CUR);
    pthread_mutex_unlock(&channel_lock);
    return count;
}

// ---- Confinement

static uint64_t setting(const char *name) {
    const char *text = getenv(name);
    require(text != NULL);
    uint64_t value = 0;
    for (; *text; text++) value = value * 10 + (*text - '0');
    return value;
}

static void limit(int resource, rlim_t most) {
    struct rlimit limits;
    require(getrlimit(resource, &limits) == 0);
    if (most < limits.rlim_max) limits.rlim_max = most;
    limits.rlim_cur = limits.rlim_max;
    require(setrlimit(resource, &limits) == 0);
}

// A library of the parent may have opened a file or socket without O_CLOEXEC.
static void close_inherited_descriptors(void) {
    DIR *folder = opendir("/proc/self/fd");
    require(folder != NULL);
    for (struct dirent *entry; (entry = readdir(folder));) {
        int descriptor = atoi(entry->d_name);
        if (descriptor > STDERR_FILENO && descriptor != dirfd(folder)) close(descriptor);
    }
    closedir(folder);
}

// If the machine runs out of memory, the kernel should end this process rather than the server.
static void yield_memory(void) {
    int score = open("/proc/self/oom_score_adj", O_WRONLY);
    syscall(SYS_write, score, "1000", 4);
    close(score);
}

// A ruleset without rules denies all that it handles. Each version of Landlock handles more.
static void apply_landlock(void) {
    long version = syscall(LANDLOCK_CREATE_RULESET, NULL, 0, 1);
    int file_rights = version >= 5 ? 16 : version >= 3 ? 15 : version == 2 ? 14 : 13;
    struct {
        uint64_t files, network, scopes;
    } handled = {(1 << file_rights) - 1, version >= 4 ? 3 : 0, version >= 6 ? 3 : 0};
    int ruleset = syscall(LANDLOCK_CREATE_RULESET, &handled, sizeof handled, 0);
    require(ruleset >= 0 && syscall(LANDLOCK_RESTRICT_SELF, ruleset, 0) == 0);
    close(ruleset);
}

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define ACCEPT BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define REFUSE(error) BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | (error))
// Skips `count` instructions unless the loaded value passes the test.
#define IF(test, value, count) BPF_JUMP(BPF_JMP | (test) | BPF_K, value, 0, count)
#define ALLOW(call) IF(BPF_JEQ, __NR_##call, 1), ACCEPT
#define DECIDE(call, argument, test, value, then, otherwise) \
    IF(BPF_JEQ, __NR_##call, 4), LOAD(args[argument]), IF(test, value, 1), then, otherwise

static void apply_seccomp(void) {
    struct sock_filter rules[] = {
        LOAD(arch), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0), REFUSE(EPERM), LOAD(nr),
        // Descriptors that it has.
        ALLOW(read), ALLOW(write), ALLOW(lseek), ALLOW(readv), ALLOW(writev), ALLOW(pread64),
        ALLOW(pwrite64), ALLOW(close), ALLOW(dup), ALLOW(dup3), ALLOW(ppoll), ALLOW(recvmsg),
        // Other commands of fcntl can lock files, or have signals sent to other processes.
        IF(BPF_JEQ, __NR_fcntl, 6), LOAD(args[1]), IF(BPF_JEQ, F_DUPFD_CLOEXEC, 1), ACCEPT,
        IF(BPF_JGT, F_SETFL, 1), REFUSE(EPERM), ACCEPT,
        // Attributes of files. The C library uses one call for descriptors and paths.
        ALLOW(fstat), ALLOW(newfstatat), ALLOW(statx), ALLOW(faccessat), ALLOW(readlinkat), ALLOW(getcwd),
        // Memory. Advice from MADV_HWPOISON upwards affects other processes.
        ALLOW(mmap), ALLOW(munmap), ALLOW(mremap), ALLOW(mprotect), ALLOW(brk),
        DECIDE(madvise, 2, BPF_JGE, 100, REFUSE(EINVAL), ACCEPT),
        // Threads, but no processes. A filter cannot see the flags of clone3.
        DECIDE(clone, 0, BPF_JSET, CLONE_THREAD, ACCEPT, REFUSE(EPERM)), IF(BPF_JEQ, CLONE3, 1), REFUSE(ENOSYS),
        ALLOW(futex), ALLOW(set_robust_list), ALLOW(sched_yield), ALLOW(sched_getaffinity),
        ALLOW(exit), ALLOW(exit_group),
        // Its own signals.
        ALLOW(rt_sigaction), ALLOW(rt_sigprocmask), ALLOW(rt_sigreturn), ALLOW(sigaltstack),
        ALLOW(restart_syscall), DECIDE(tgkill, 0, BPF_JEQ, getpid(), ACCEPT, REFUSE(EPERM)),
        // Time, and facts about itself and the machine.
        ALLOW(clock_gettime), ALLOW(clock_getres), ALLOW(clock_nanosleep), ALLOW(nanosleep),
        ALLOW(gettimeofday), ALLOW(times), ALLOW(getrusage), ALLOW(getpriority), ALLOW(getpid),
        ALLOW(gettid), ALLOW(getuid), ALLOW(geteuid), ALLOW(getgid), ALLOW(getegid), ALLOW(getcpu),
        ALLOW(getrandom), ALLOW(sysinfo), ALLOW(uname),
#if defined(__x86_64__)
        ALLOW(dup2), ALLOW(poll), ALLOW(stat), ALLOW(lstat), ALLOW(access), ALLOW(readlink), ALLOW(time),
        IF(BPF_JEQ, 334 /* rseq */, 1), ACCEPT,
#else
        IF(BPF_JEQ, 293 /* rseq */, 1), ACCEPT,
#endif
        REFUSE(EPERM),
    };
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    require(syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC, &filter) == 0);
}

__attribute__((constructor)) static void confine(void) {
    close_inherited_descriptors();
    yield_memory();
    limit(RLIMIT_AS, setting("CUSTOS_MEMORY_BYTES"));
    limit(RLIMIT_FSIZE, setting("CUSTOS_OUTPUT_BYTES"));
    limit(RLIMIT_NOFILE, DESCRIPTORS_MAX);
    // A core dump would put plaintext on a disk.
    limit(RLIMIT_CORE, 0);
    require(prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) == 0);
    require(prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0) == 0);
    // On these signals ffmpeg would end as if the file were at fault. The parent ends it instead.
    sigset_t stops;
    sigemptyset(&stops);
    sigaddset(&stops, SIGINT);
    sigaddset(&stops, SIGTERM);
    sigprocmask(SIG_BLOCK, &stops, NULL);
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    if (setting("CUSTOS_LANDLOCK")) apply_landlock();
    if (setting("CUSTOS_SECCOMP")) apply_seccomp();

    // The channel arrives as standard output. The parent answers with the real one.
    channel = dup(STDOUT_FILENO);
    int pipe = ask_to_open(CONFINED, "");
    require(dup2(pipe, STDOUT_FILENO) == STDOUT_FILENO);
    close(pipe);
}

// ---- Replacements for the C library

int openat(int folder, const char *path, int flags, ...) {
    // The constructors of other libraries can run before that of this one.
    if (channel < 0) return syscall(SYS_openat, folder, path, flags, 0600);
    return ask_to_open((flags & O_ACCMODE) == O_RDONLY ? OPEN_TO_READ : OPEN_TO_WRITE, path);
}

int open(const char *path, int flags, ...) {
    return openat(AT_FDCWD, path, flags);
}

int __open_2(const char *path, int flags) {
    return openat(AT_FDCWD, path, flags);
}

FILE *fopen(const char *path, const char *mode) {
    int descriptor = open(path, strpbrk(mode, "wa+") ? O_RDWR : O_RDONLY);
    return descriptor < 0 ? NULL : fdopen(descriptor, mode);
}

int openat64(int, const char *, int, ...) __attribute__((alias("openat")));
int open64(const char *, int, ...) __attribute__((alias("open")));
int __open64_2(const char *, int) __attribute__((alias("__open_2")));
FILE *fopen64(const char *, const char *) __attribute__((alias("fopen")));

// Programs that are built for glibc before 2.33, such as the speech engine, check with this function
// that their input exists.
struct stat;
int __xstat(int version, const char *path, struct stat *attributes) {
    (void)version;
    int descriptor = channel < 0 ? -1 : ask_to_open(OPEN_TO_READ, path);
    if (descriptor < 0) return syscall(SYS_newfstatat, AT_FDCWD, path, attributes, 0);
    int result = syscall(SYS_fstat, descriptor, attributes);
    close(descriptor);
    return result;
}

static int is_source(int descriptor) {
    return descriptor >= 0 && descriptor < DESCRIPTORS_MAX && sources[descriptor];
}

ssize_t read(int descriptor, void *buffer, size_t length) {
    if (is_source(descriptor)) return ask_to_read(descriptor, buffer, length);
    return syscall(SYS_read, descriptor, buffer, length);
}

int close(int descriptor) {
    if (is_source(descriptor)) sources[descriptor] = 0;
    return syscall(SYS_close, descriptor);
}
