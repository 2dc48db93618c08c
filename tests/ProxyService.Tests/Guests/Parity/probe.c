// Prints what a process can observe about itself and its file system, one "KEY<tab>VALUE" per line.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

// Generated files are older. Later times, and 0, are those of folders that no layer describes.
#define NEWEST_TIME 1600000000

static void escaped(const char *bytes, ssize_t length) {
    for (ssize_t i = 0; i < length; i++)
        printf(bytes[i] > ' ' && bytes[i] <= '~' ? "%c" : "\\x%02x", (unsigned char)bytes[i]);
}

static void key(const char *kind, const char *name) {
    printf("\n%s ", kind);
    escaped(name, strlen(name));
    putchar('\t');
}

static void content(const char *path) {
    FILE *file = fopen(path, "r");
    if (!file) {
        printf(" errno=%d", errno);
        return;
    }
    unsigned hash = 0;
    for (int next; (next = getc(file)) != EOF;)
        hash = hash * 31 + next + 1;
    printf(" hash=%x", hash);
    fclose(file);
}

static void attributes(const char *path) {
    char names[4096], value[4096];
    ssize_t length = llistxattr(path, names, sizeof names);
    for (char *name = names; name < names + length; name += strlen(name) + 1) {
        key(name, path);
        escaped(value, lgetxattr(path, name, value, sizeof value));
    }
}

static int visit(const char *path, const struct stat *status, int type, struct FTW *position) {
    char target[4096];
    key("file", path);
    if (type == FTW_NS || !strcmp(path, "/proc") || !strcmp(path, "/sys"))
        return FTW_SKIP_SUBTREE;
    printf("mode=%o owner=%u:%u writable=%d ", status->st_mode, status->st_uid, status->st_gid, !access(path, W_OK));
    escaped(target, readlink(path, target, sizeof target));
    if (!S_ISDIR(status->st_mode))
        printf(" links=%lu size=%ld device=%lx", status->st_nlink, status->st_size, status->st_rdev);
    if (S_ISREG(status->st_mode) && status->st_size < 1 << 20)
        content(path);
    if (status->st_mtime && status->st_mtime < NEWEST_TIME)
        printf(" mtime=%ld.%09ld", status->st_mtime, status->st_mtim.tv_nsec);
    attributes(path);
    return FTW_CONTINUE;
}

// Prints the lines that start with the prefix. A line's name ends at the separator.
static void fields(const char *path, const char *prefix, const char *separator) {
    char line[4096];
    FILE *file = fopen(path, "r");
    while (fgets(line, sizeof line, file)) {
        char *end = strstr(line, separator);
        if (end && !strncmp(line, prefix, strlen(prefix)))
            printf("\nproc %.*s\t%.*s", (int)(end - line), line, (int)strcspn(end, "\n"), end);
    }
    fclose(file);
}

static void process(void) {
    const char *names[] = {"Name", "Umask", "Pid", "Uid", "Gid", "SigBlk", "SigIgn", "Cap", "NoNewPrivs", "Seccomp", NULL};
    for (const char **name = names; *name; name++)
        fields("/proc/self/status", *name, ":");
    fields("/proc/self/limits", "Max", "  ");
    char host[256];
    gethostname(host, sizeof host);
    printf("\nhostname\t%s", host);
    gid_t groups[64];
    for (int i = getgroups(64, groups); i--;)
        printf("\ngroup %u%s\t", groups[i], groups[i] == getgid() ? " primary" : "");
    printf("\nleader\t%d\ncwd\t%s", getsid(0) == getpid(), get_current_dir_name());
    printf("\nprogram\t%s", realpath("/proc/self/exe", NULL));
    for (char **variable = environ; *variable; variable++)
        key("env", *variable);
}

static void streams(void) {
    struct stat status;
    char byte;
    printf("\nstdin\t%zd", read(0, &byte, 1));
    for (int descriptor = 1; descriptor < 1024; descriptor++)
        if (!fstat(descriptor, &status))
            printf("\ndescriptor %d\t%o %o", descriptor, status.st_mode & S_IFMT, fcntl(descriptor, F_GETFL) & O_NONBLOCK);
    // If opening a stream truncated the log, everything so far would be missing.
    fflush(stdout);
    const char *paths[] = {"/dev/stdout", "/dev/stderr", "/proc/1/fd/1", "/dev/shm/new", "/new", "/run/new", "/etc/hosts", NULL};
    for (const char **path = paths; *path; path++) {
        int truncate = strcmp(*path, "/etc/hosts") ? O_TRUNC : 0;
        printf("\nopen %s\t%d", *path, open(*path, O_WRONLY | O_CREAT | truncate, 0666) < 0 ? errno : 0);
    }
}

static void limits(void) {
    glob_t found;
    if (glob("/sys/fs/cgroup/{memory.max,cpu.max,memory/memory.limit_in_bytes,cpu/cpu.cfs_*_us}", GLOB_BRACE, NULL, &found))
        return;
    for (char **path = found.gl_pathv; *path; path++) {
        printf("\ncgroup %s\twritable=%d", *path, !access(*path, W_OK));
        content(*path);
    }
}

int main(int count, char **arguments) {
    for (int i = 0; i < count; i++)
        printf("\nargument %d\t%s", i, arguments[i]);
    process();
    limits();
    printf("\nwalk\t%d", nftw("/", visit, 16, FTW_PHYS | FTW_ACTIONRETVAL));
    streams();
    puts("\ndone\t");
    return 0;
}
