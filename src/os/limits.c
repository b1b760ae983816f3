#include "os/limits.h"

#include <errno.h>
#include <limits.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

int host_open_files(void)
{
    struct rlimit files;
    return getrlimit(RLIMIT_NOFILE, &files) || files.rlim_cur > INT_MAX ? INT_MAX : (int)files.rlim_cur;
}

void host_raise_open_files(void)
{
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < files.rlim_max) {
        files.rlim_cur = files.rlim_max;
        setrlimit(RLIMIT_NOFILE, &files);
    }
}

static int64_t smaller(int64_t a, int64_t b)
{
    return b > 0 && b < a ? b : a;
}

/* ---- control groups ---- */

/* A resource as one version of control groups limits it. */
struct group_limit {
    const char *controller; /* as /proc/self/cgroup names it; empty: version 2 */
    const char *folder;     /* where its groups are */
    const char *file;
    const char *period; /* file with the time that the limit is for; NULL: behind the limit, or there is none */
};

static const struct group_limit memory_limits[] = {{"", "/sys/fs/cgroup", "memory.max", NULL},
                                                   {"memory", "/sys/fs/cgroup/memory", "memory.limit_in_bytes", NULL}};
static const struct group_limit core_limits[] = {
    {"", "/sys/fs/cgroup", "cpu.max", NULL}, {"cpu", "/sys/fs/cgroup/cpu", "cpu.cfs_quota_us", "cpu.cfs_period_us"}};

static bool has_controller(char *list, const char *controller)
{
    char *rest = NULL;
    if (*controller == '\0' || *list == '\0')
        return *controller == *list;
    for (char *one = strtok_r(list, ",", &rest); one; one = strtok_r(NULL, ",", &rest))
        if (strcmp(one, controller) == 0)
            return true;
    return false;
}

/* Finds this process's group, as a path below the folder of its controller. */
static void find_group(const char *controller, char *out, size_t room)
{
    char line[PATH_MAX + 100];
    FILE *f = fopen("/proc/self/cgroup", "re");
    *out = '\0';
    while (f && fgets(line, sizeof line, f)) {
        char *list = strchr(line, ':'), *path = list ? strchr(list + 1, ':') : NULL;
        if (path == NULL)
            continue;
        *path++ = '\0';
        path[strcspn(path, "\n")] = '\0';
        if (has_controller(list + 1, controller))
            snprintf(out, room, "%s", path);
    }
    if (f)
        fclose(f);
}

/* Reads one or two numbers. Returns how many there are: none for "max", which means no limit. */
static int read_numbers(const char *folder, const char *group, const char *file, long long *a, long long *b)
{
    char path[2 * PATH_MAX];
    snprintf(path, sizeof path, "%s%s/%s", folder, group, file);
    FILE *f = fopen(path, "re");
    if (f == NULL)
        return 0;
    int n = fscanf(f, "%lld %lld", a, b);
    fclose(f);
    return n;
}

/* Returns the lowest limit of this process's group and of those above it, rounded up; 0: there is none. In a container
 * the path may be that of the host, where only the last step up finds a group: the container's own. */
static int64_t lowest(const struct group_limit *l)
{
    char group[PATH_MAX];
    int64_t found = 0;
    find_group(l->controller, group, sizeof group);
    for (char *end = group + strlen(group); end; end = strrchr(group, '/')) {
        long long limit = 0, period = 1;
        *end = '\0';
        int n = read_numbers(l->folder, group, l->file, &limit, &period);
        if (n && l->period)
            n = read_numbers(l->folder, group, l->period, &period, &(long long){0});
        if (n > 0 && limit > 0 && period > 0)
            found = smaller(found ? found : INT64_MAX, (limit + period - 1) / period);
    }
    return found;
}

/* ---- memory ---- */

/* Version 1 also tells the limit of groups above a container, which it cannot see. */
static int64_t inherited_memory(void)
{
    char line[100];
    long long limit = 0;
    FILE *f = fopen("/sys/fs/cgroup/memory/memory.stat", "re");
    while (f && fgets(line, sizeof line, f) && sscanf(line, "hierarchical_memory_limit %lld", &limit) != 1)
        ;
    if (f)
        fclose(f);
    return limit;
}

int64_t host_memory(void)
{
    struct rlimit data;
    int64_t bytes = (int64_t)sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE);
    bytes = smaller(smaller(bytes, lowest(&memory_limits[0])), lowest(&memory_limits[1]));
    bytes = smaller(bytes, inherited_memory());
    return getrlimit(RLIMIT_DATA, &data) || data.rlim_cur > INT64_MAX ? bytes : smaller(bytes, (int64_t)data.rlim_cur);
}

/* ---- processors ---- */

unsigned host_cores(void)
{
    cpu_set_t set;
    int64_t allowed = 1;
    if (sched_getaffinity(0, sizeof set, &set) == 0 && CPU_COUNT(&set) > 0)
        allowed = CPU_COUNT(&set);
    return (unsigned)smaller(smaller(allowed, lowest(&core_limits[0])), lowest(&core_limits[1]));
}

int host_no_thread(int error, const char *name, struct err *err)
{
    struct rlimit memory;
    if (error != EAGAIN)
        return err_sys(err, error, "cannot start the thread %s", name);
    bool scarce = getrlimit(RLIMIT_AS, &memory) == 0 && memory.rlim_cur != RLIM_INFINITY;
    return err_set(err, error, "cannot start the thread %s: %s", name,
                   scarce
                       ? "the limit of virtual memory is reached; raise it (ulimit -v)"
                       : "the limit of threads is reached; raise it (ulimit -u, TasksMax, or that of the container)");
}
