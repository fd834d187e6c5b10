#include "lib/base/descriptors.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sys/resource.h>
#include <unistd.h>

#include "lib/base/log.h"

/* Descriptors that the process requests beyond its needs. If the hard limit is too low for them, it
 * runs without them. */
enum { SPARE = 1024 };

uint64_t base_descriptors_raise(uint64_t wanted)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return UINT64_MAX;
    if (limit.rlim_cur >= wanted)
        return limit.rlim_cur;
    struct rlimit raised = limit;
    raised.rlim_cur = limit.rlim_max < wanted ? limit.rlim_max : wanted;
    return setrlimit(RLIMIT_NOFILE, &raised) == 0 ? raised.rlim_cur : limit.rlim_cur;
}

/* Linux doubles the table of descriptors when it is full. In a process with threads, each doubling stops the caller
 * for 10 to 20 ms, so a burst of new connections would hold up all clients. The table never shrinks. */
static void table_grow(uint64_t count)
{
    enum { COUNT_MAX = 1 << 16 }; /* Half a MiB of the kernel's memory. */
    int high =
        fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, (count < COUNT_MAX ? (int)count : COUNT_MAX) - 1);
    if (high >= 0)
        close(high);
}

uint64_t base_descriptors_fit(uint64_t others, const char *name, uint64_t count)
{
    uint64_t wanted = others + count, limit = base_descriptors_raise(wanted + SPARE);
    table_grow(limit < wanted ? limit : wanted);
    if (limit >= wanted)
        return count;
    uint64_t room = limit > others ? limit - others : 0;
    base_log(
        BASE_LOG_WARN, "open_files_limited",
        "limit=%" PRIu64 " needed=%" PRIu64 " why=\"%s is lowered from %" PRIu64 " to %" PRIu64
        ": this process may have no more files and sockets open\" remedy=\"raise the hard limit "
        "to %" PRIu64 ": ulimit -n, or LimitNOFILE= of the systemd unit\"",
        limit, wanted, name, count, room, wanted);
    return room;
}
